/**
 * Imports the hosts of an Ansible inventory: INI, YAML, a folder of these, or the JSON of `ansible-inventory --list`.
 */

import { dirname, extname, resolve } from "node:path";
import { readForeignText } from "../inventory/inventoryFile";
import { loginSettingsIn, sourcesIn, VarsFolder } from "./ansibleFiles";
import { readIni } from "./ansibleIni";
import { AnsibleInventory, type Variables } from "./ansibleInventory";
import { importAnsibleHost } from "./ansibleLogin";
import { isVault } from "./ansibleValues";
import { asMapping, parseYaml, readYaml } from "./ansibleYaml";
import { type Imported } from "./importedHost";

export interface AnsibleOptions {
  /** Where the text is from. Without a file, no group_vars or host_vars are read. */
  readonly file?: string;
  /** Ansible also reads the group_vars and host_vars of this folder. @default "." */
  readonly workingFolder?: string;
  readonly localUser?: string;
}

/**
 * Imports one inventory text.
 * @throws Error for a text that cannot be read
 */
export function importAnsible(text: string, options: AnsibleOptions = {}): Imported {
  const { file } = options;
  const inventory = new AnsibleInventory();
  const format = readSource(text, file ?? "", inventory);
  // A listing already contains all variables.
  const folder = file === undefined || format === "listing" ? undefined : dirname(file);
  return importInventory(inventory, folder, options);
}

/**
 * Imports an inventory folder. Like Ansible, it goes on after a file that it cannot read, which `ignored` then names.
 */
export function importAnsibleFolder(folder: string, options: AnsibleOptions = {}): Imported {
  const inventory = new AnsibleInventory();
  for (const file of sourcesIn(folder)) {
    try {
      readSource(readForeignText(file), file, inventory);
    } catch (error) {
      inventory.ignored.add(`${file} (${(error as Error).message})`);
    }
  }
  return importInventory(inventory, folder, options);
}

function readSource(
  text: string,
  file: string,
  inventory: AnsibleInventory,
): "ini" | "yaml" | "listing" {
  const needsAnsible = (what: string): Error =>
    new Error(`it is ${what}; import the output of ansible-inventory --list`);
  if (isVault(text)) throw needsAnsible("encrypted with Ansible Vault");
  if (/^#! ?\//.test(text)) throw needsAnsible("a script");
  if (extname(file) === ".toml") throw needsAnsible("TOML");
  const repeated = new Set<string>();
  const root = yamlRoot(text, /\.(ya?ml|json)$/.test(file), repeated);
  if (root === undefined) {
    readIni(text, inventory);
    return "ini";
  }
  if (typeof root["plugin"] === "string") throw needsAnsible("the configuration of a plugin");
  for (const entry of repeated) inventory.ignored.add(entry);
  readYaml(root, inventory);
  return "_meta" in root ? "listing" : "yaml";
}

/** Parses a YAML inventory, or returns undefined for a text that may be INI. */
function yamlRoot(text: string, hasYamlName: boolean, ignored: Set<string>): Variables | undefined {
  try {
    const root = asMapping(parseYaml(text, ignored));
    // A line of INI with a colon in a value is a mapping too, but its key is no group name.
    return Object.keys(root ?? {}).some((key) => key.includes("=")) ? undefined : root;
  } catch (error) {
    const first = /^\s*([^#;\s].*)/m.exec(text)?.[1]?.trim() ?? "";
    const startsAsYaml = /^(---|\{.*|[\w-]+:)$/.test(first);
    if (startsAsYaml || (hasYamlName && !first.startsWith("["))) throw error;
    return undefined;
  }
}

function importInventory(
  inventory: AnsibleInventory,
  folder: string | undefined,
  { workingFolder = ".", localUser }: AnsibleOptions,
): Imported {
  const { ignored } = inventory;
  const paths = folder === undefined ? [] : [folder, workingFolder];
  if (resolve(folder ?? "") === resolve(workingFolder)) paths.splice(1);
  for (const setting of paths.flatMap(loginSettingsIn)) ignored.add(setting);
  const folders = paths.map((path) => new VarsFolder(path, ignored));

  const hosts = new Map<string, Variables>();
  for (const [name, host] of inventory.hosts) {
    const groups = inventory.groupsOf(host);
    // Ansible's precedence, from the weakest to the strongest.
    const layers = [
      inventory.group("all").vars,
      ...groups.map(({ vars }) => vars),
      ...folders.map((files) => files.read("group_vars", "all")),
      ...folders.flatMap((files) => groups.map((group) => files.read("group_vars", group.name))),
      host.vars,
      ...folders.map((files) => files.read("host_vars", name)),
    ];
    hosts.set(name, Object.assign({}, ...layers) as Variables);
  }
  const imported = [...hosts.keys()].map((name) =>
    importAnsibleHost(name, { hosts, localUser, ignored }),
  );
  return { hosts: imported, ignored: [...ignored].sort() };
}
