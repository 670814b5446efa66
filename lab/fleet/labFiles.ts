import { writeFileSync } from "node:fs";
import { PYTHON_MOUNT } from "../hosts/container";
import { type Machine } from "../hosts/machine";
import { withLabValues } from "./inventoryCopy";
import { type KeyPair } from "./keys";
import { type LabDirectory } from "./labDirectory";
import { renderKnownHosts, renderSshConfig } from "./sshConfig";

/** The keys of one lab. */
export interface LabKeys {
  /** Accepted by every host. */
  readonly operator: KeyPair;
  /** Host name → its SSH host key. */
  readonly hosts: ReadonlyMap<string, KeyPair>;
}

/** Writes the files for a lab's users: keys, the inventory with the keys in it, known_hosts and ssh_config. */
export function writeLabFiles(
  directory: LabDirectory,
  inventory: string,
  machines: readonly Machine[],
  keys: LabKeys,
  hasPython: boolean,
): void {
  const pins = new Map([...keys.hosts].map(([name, pair]) => [name, pair.public]));
  const key = directory.operatorKey();
  writeFileSync(key, keys.operator.private, { mode: 0o600 });
  writeFileSync(`${key}.pub`, `${keys.operator.public}\n`);
  const valuesOf = (host: string) => ({
    ssh_key: key,
    ssh_host_key: pins.get(host),
    venv_activate: hasPython ? `source ${PYTHON_MOUNT}/bin/activate` : undefined,
  });
  writeFileSync(directory.inventory(), withLabValues(inventory, valuesOf));
  writeFileSync(directory.knownHosts(), renderKnownHosts(machines, pins));
  writeFileSync(directory.sshConfig(), renderSshConfig(machines, key, directory.knownHosts()));
}
