/** Reads the hosts of another tool's file. */

import { loginName } from "../../../components/fleet/settings/operator";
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
  return withHosts(path, () => importAnsibleFolder(path, { localUser: loginName() }));
}

/** Imports the hosts of a file that has been read already. */
export function importText(text: string, file: string): Imported {
  return withHosts(file, () =>
    isSshConfig(text)
      ? importSshConfig(text, loginName())
      : importAnsible(text, { file: file === "-" ? undefined : file, localUser: loginName() }),
  );
}

function isSshConfig(text: string): boolean {
  const isIni = /^[ \t]*\[|^[^#\n]*\sansible_\w+=/m.test(text);
  const isYaml = /^[ \t]*[\w-]+:(\s|$)/m.test(text);
  return !isIni && !isYaml && /^[ \t]*(Host|Match|Include)[ \t=]+\S/im.test(text);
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
