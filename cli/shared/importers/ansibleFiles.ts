/** Finds and reads the files of an Ansible inventory: its sources, group_vars and host_vars. */

import { existsSync, readdirSync } from "node:fs";
import { extname, join } from "node:path";
import { readForeignText } from "../inventory/inventoryFile";
import { type Variables } from "./ansibleInventory";
import { isVault } from "./ansibleValues";
import { asMapping, parseYaml } from "./ansibleYaml";
import { isFolder } from "./isFolder";

/** Ansible tries these extensions in this order. */
const EXTENSIONS = ["", ".yml", ".yaml", ".json"];
/** Matches what Ansible skips in an inventory folder by default. */
const NOT_A_SOURCE =
  /^\.|^(host_vars|group_vars|vars_plugins)$|(~|\.(pyc|pyo|swp|bak|rpm|md|txt|rst|orig|cfg|retry))$/;
const LOGIN_SETTING =
  /^(remote_user|remote_port|private_key_file|ssh_\w*args|hash_behaviour)\s*[=:]/gm;

/** Returns the inventory files in a folder and below it, in the order in which Ansible reads them. */
export function sourcesIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => !NOT_A_SOURCE.test(name))
    .sort()
    .map((name) => join(folder, name))
    .flatMap((path) => (isFolder(path) ? sourcesIn(path) : [path]));
}

/** Returns the settings in a folder's ansible.cfg that change how hosts are reached. */
export function loginSettingsIn(folder: string): string[] {
  const file = join(folder, "ansible.cfg");
  if (!existsSync(file)) return [];
  return [...readForeignText(file).matchAll(LOGIN_SETTING)].map(([, key]) => `${key} (${file})`);
}

/** Reads the group_vars and host_vars of one folder. */
export class VarsFolder {
  private readonly cache = new Map<string, Variables>();

  /** Adds to `ignored` the files that are encrypted, or that Ansible passes over for another. */
  constructor(
    private readonly folder: string,
    private readonly ignored: Set<string>,
  ) {}

  /**
   * Returns the variables of a group or a host.
   * @throws Error naming a file that is invalid
   */
  read(kind: "group_vars" | "host_vars", name: string): Variables {
    const stem = join(this.folder, kind, name);
    const cached = this.cache.get(stem);
    if (cached) return cached;
    const [first, ...others] = EXTENSIONS.map((extension) => stem + extension).filter((path) =>
      existsSync(path),
    );
    for (const path of others) this.ignored.add(`${path} (Ansible reads only ${first})`);
    const files = first === undefined ? [] : isFolder(first) ? varsFilesIn(first) : [first];
    const variables = Object.assign({}, ...files.map((file) => this.readFile(file))) as Variables;
    this.cache.set(stem, variables);
    return variables;
  }

  private readFile(file: string): Variables {
    const text = readForeignText(file);
    if (isVault(text)) {
      this.ignored.add(`${file} (encrypted with Ansible Vault)`);
      return {};
    }
    try {
      const variables = asMapping(parseYaml(text, this.ignored) ?? {});
      if (variables === undefined) throw new Error("expected a mapping of variables");
      return variables;
    } catch (error) {
      throw new Error(`${file}: ${(error as Error).message}`);
    }
  }
}

function varsFilesIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => !/^\.|~$/.test(name))
    .sort()
    .flatMap((name) => {
      const path = join(folder, name);
      if (isFolder(path)) return extname(name) === "" ? varsFilesIn(path) : [];
      return EXTENSIONS.includes(extname(name)) && existsSync(path) ? [path] : [];
    });
}
