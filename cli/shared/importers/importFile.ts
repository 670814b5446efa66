/** Reads the hosts of another tool's file. */

import { userInfo } from "node:os";
import { readForeignText } from "../inventory/inventoryFile";
import { UsageError } from "../terminal/usageError";
import { importAnsible, importAnsibleFolder } from "./ansible";
import { type Imported } from "./importedHost";
import { isFolder } from "./isFolder";
import { importSshConfig } from "./sshConfig";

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
