/** The example inventory works, a run without an inventory points to it, and the schema describes real output. */

import { DEFAULT_INVENTORY } from "../../cli/shared/inventory/inventoryFile";
import { readConfig } from "../../components/fleet/resources/config";
import { planInventory } from "../../components/fleet/resources/inventory";
import { stackSource } from "../../components/fleet/resources/source";
import { fleet } from "../cli/inProcess";
import { read, ROOT } from "./pages";

const EXAMPLE = `examples/${DEFAULT_INVENTORY}`;

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
}

/** Returns the keys that the schema lacks, as deep as it lists keys. */
function undescribed(
  value: unknown,
  { properties, additionalProperties, items }: Schema,
): string[] {
  const each = additionalProperties ?? items;
  if (!(properties ?? each)) return [];
  return Object.entries(value ?? {}).flatMap(([key, inner]) => {
    const schema = properties?.[key] ?? each;
    return schema ? undescribed(inner, schema) : [key];
  });
}

it.each(["check", "plan"] as const)(
  "fleet %s accepts the example, and prints only described keys",
  async (name) => {
    const { $defs } = JSON.parse(read("docs/reference/output.schema.json")) as {
      $defs: Record<typeof name, Schema>;
    };
    const { code, stdout } = await fleet([name, EXAMPLE, "--json"], "", ROOT);
    expect(code).toBe(0);
    expect(undescribed({ ...JSON.parse(stdout), planted: 1 }, $defs[name])).toEqual(["planted"]);
  },
);

it("fleet plan does not call a host without a status absent", async () => {
  const { stdout } = await fleet(["plan", EXAMPLE], "", ROOT);
  expect(stdout).toMatch(/^hub-1 .* no status/m);
});

it("a run without an inventory says what to copy", () => {
  const config = { ...readConfig(stackSource()), inventory: "missing.yaml" };
  const scope = { prefix: "", nonce: "1", lastOutputs: {} };
  expect(() => planInventory({ ...config, scope })).toThrow(`Copy ${ROOT}/${EXAMPLE} there`);
});
