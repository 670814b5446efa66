/** Reads Ansible's YAML format, and the JSON that `ansible-inventory --list` prints. */

import { isScalar, parseDocument, visit } from "yaml";
import { isMapping } from "../../../hosts/mapping";
import { type AnsibleInventory, type Variables } from "./ansibleInventory";

/**
 * Every scalar but null stays text, so that a host named `no` or `010` keeps its name.
 * @param ignored gets the entries that a later one with the same key replaces
 * @throws Error of the parser
 */
export function parseYaml(text: string, ignored: Set<string>): unknown {
  try {
    const document = parseDocument(text, {
      schema: "failsafe",
      customTags: ["null"],
      merge: true,
      // Ansible only warns of a repeated key, and takes the last.
      uniqueKeys: false,
      logLevel: "error",
    });
    if (document.errors[0]) throw document.errors[0];
    visit(document, {
      Map(_, { items }) {
        const seen = new Set<unknown>();
        for (const { key } of items) {
          if (!isScalar(key) || typeof key.value !== "string") continue;
          if (seen.has(key.value))
            ignored.add(`the earlier entry ${key.value} (its key is repeated)`);
          seen.add(key.value);
        }
      },
    });
    return document.toJS({ maxAliasCount: 100_000 });
  } catch (error) {
    // The following lines quote the file, which may hold passwords.
    throw new Error((error as Error).message.replace(/:?\n.*/s, ""));
  }
}

export const asMapping = (value: unknown): Variables | undefined =>
  isMapping(value) ? value : undefined;

export function readYaml(root: Variables, inventory: AnsibleInventory): void {
  const listed = asMapping(asMapping(root["_meta"])?.["hostvars"]) ?? {};
  const variablesOf = (owner: string, value: unknown): Variables => {
    const variables = asMapping(value ?? {});
    if (variables === undefined) inventory.ignored.add(`the variables of ${owner} (not a mapping)`);
    return variables ?? {};
  };
  const readGroup = (name: string, body: unknown): void => {
    // A script may print a group as a list of hosts.
    const sections = Array.isArray(body) ? { hosts: body } : asMapping(body ?? {});
    if (sections === undefined) inventory.ignored.add(`${name} (not a group)`);
    for (const [key, section] of Object.entries(sections ?? {})) {
      if (key === "vars") inventory.setVariables(name, variablesOf(name, section));
      else if (key === "hosts")
        for (const [pattern, vars] of entriesOf(section))
          inventory.addHosts(name, pattern, variablesOf(pattern, vars ?? listed[pattern]));
      else if (key === "children")
        for (const [child, childBody] of entriesOf(section)) {
          inventory.addChild(name, child);
          readGroup(child, childBody);
        }
      else inventory.ignored.add(`${key} in the group ${name} (not hosts, vars or children)`);
    }
  };
  for (const [name, body] of Object.entries(root)) if (name !== "_meta") readGroup(name, body);
}

/** Returns the entries of `hosts` or `children`, which may be a mapping, one name, or in JSON a list of names. */
function entriesOf(section: unknown): [string, unknown][] {
  if (typeof section === "string") return [[section, null]];
  if (!Array.isArray(section)) return Object.entries(asMapping(section) ?? {});
  return section.flatMap(entriesOf);
}
