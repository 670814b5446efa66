/** Converts another tool's file to an inventory. */

import { userInfo } from "node:os";
import { atomicWrite } from "../../components/shared/atomicWrite";
import { whyUnreadable } from "../../hosts/unreadable";
import { toYaml } from "../../hosts/yamlText";
import { readForeignText } from "../common/inventoryFile";
import { printJson } from "../common/terminal";
import { UsageError } from "../common/usageError";
import { replaceFile } from "../trust/replaceFile";
import { importAnsible, importAnsibleFolder } from "./ansible";
import { type Imported, type ImportedHost } from "./importedHost";
import { isFolder } from "./isFolder";
import { importSshConfig } from "./sshConfig";

export interface ImportOptions {
  readonly output?: string;
  readonly force?: boolean;
  readonly json?: boolean;
}

export function runImport(file: string, options: ImportOptions): void {
  const { hosts, ignored } = importFile(file);
  if (options.output !== undefined) save(renderInventory(hosts), options.output, options.force);
  if (options.json) printJson({ file, output: options.output ?? null, hosts, ignored });
  else if (options.output === undefined) process.stdout.write(renderInventory(hosts));
  if (ignored.length > 0) process.stderr.write(`not taken over: ${ignored.join(", ")}\n`);
  // Only for a person: scripts read standard error as the list of what was left out.
  if (options.output !== undefined && process.stderr.isTTY)
    process.stderr.write("switch hosts on with: npx fleet enable HOSTS\n");
}

/**
 * Imports the hosts of a file or a folder.
 * @param path a file, the folder of an Ansible inventory, or `-` for standard input
 * @throws UsageError if it cannot be read, has no known format, or has no hosts
 */
export function importFile(path: string): Imported {
  if (path === "-" || !isFolder(path)) return importText(readForeignText(path), path);
  return withHosts(path, () => importAnsibleFolder(path, { localUser: localUser() }));
}

/** Imports the hosts of a file that has been read already. */
export function importText(text: string, file: string): Imported {
  return withHosts(file, () =>
    isSshConfig(text)
      ? importSshConfig(text, localUser())
      : importAnsible(text, { file: file === "-" ? undefined : file, localUser: localUser() }),
  );
}

function isSshConfig(text: string): boolean {
  const isIni = /^[ \t]*\[|^[^#\n]*\sansible_\w+=/m.test(text);
  const isYaml = /^[ \t]*[\w-]+:(\s|$)/m.test(text);
  return !isIni && !isYaml && /^[ \t]*(Host|Match|Include)[ \t=]+\S/im.test(text);
}

function localUser(): string | undefined {
  try {
    return userInfo().username;
  } catch {
    // A container may run with a user ID that has no name.
    return undefined;
  }
}

function withHosts(file: string, read: () => Imported): Imported {
  try {
    const imported = read();
    if (imported.hosts.length > 0) return imported;
    const { ignored } = imported;
    const leftOut = ignored.length === 0 ? "" : `; not taken over: ${ignored.join(", ")}`;
    throw new Error(`it has no hosts${leftOut}`);
  } catch (error) {
    throw new UsageError(
      `cannot import ${file}: ${(error as Error).message}`,
      "give an Ansible inventory (INI, YAML, or what ansible-inventory --list prints) or an ssh_config",
    );
  }
}

function save(text: string, output: string, force = false): void {
  if (force) return replaceFile(output, undefined, text);
  try {
    atomicWrite(output, text, { exclusive: true });
  } catch (error) {
    const exists = (error as NodeJS.ErrnoException).code === "EEXIST";
    throw new UsageError(
      exists ? `${output} exists` : `cannot write ${output}: ${whyUnreadable(error)}`,
      exists ? "--force replaces it" : undefined,
    );
  }
}

const HEADER = ` Nothing is deployed yet. Switch hosts on with: fleet enable HOSTS
 It sets p2p_enabled and ringrift_path, chooses the first voters, and pins the hosts' keys.`;

/** Renders the inventory with every host disabled, because the other file does not say where the daemon should run. */
export function renderInventory(hosts: readonly ImportedHost[]): string {
  const bodies = hosts.map(({ name, ...keys }) => [name, { ...keys, p2p_enabled: false }] as const);
  return toYaml({ hosts: new Map(bodies) }, { comment: HEADER });
}
