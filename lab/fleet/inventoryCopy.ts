import { parseDocument } from "yaml";
import { hostBodies } from "../../hosts/inventoryCopy";

/**
 * The inventory with the values that belong to one lab, such as each host's `ssh_key`. Comments and order are kept.
 * @param valuesOf the keys to set in a host's entry; null removes a key
 */
export function withLabValues(
  inventory: string,
  valuesOf: (host: string) => Readonly<Record<string, string | object | null | undefined>>,
): string {
  // With this schema every word stays as it was written: `010` and `no` mean something else in YAML 1.2.
  const document = parseDocument(inventory, { schema: "failsafe" });
  for (const [name, body] of hostBodies(document))
    for (const [key, value] of Object.entries(valuesOf(name)))
      if (value === null) body.delete(key);
      else if (value !== undefined) body.set(key, value);
  return document.toString({ lineWidth: 0 });
}
