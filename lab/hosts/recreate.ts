import { readFileSync } from "node:fs";
import { utils } from "ssh2";
import { enterLab } from "../fleet/enter";
import { makeKeyPair } from "../fleet/keys";
import { DISK_SIZE } from "../fleet/options";
import { runChecked } from "../fleet/run";
import { installHosts, type LabHandle, startHost, stopHost } from "./boot";
import { hostPaths } from "./container";
import { type Machine } from "./machine";

/**
 * Replaces a container: new disk, new host keys, same volume. Returns once it runs, without a login, because tests
 * check what happens to clients that pinned the old key.
 */
export async function recreateHost(lab: LabHandle, machine: Machine): Promise<void> {
  await stopHost(lab, machine);
  const { disk, root } = hostPaths(lab.directory.path, machine.name);
  const script = 'umount -R "$1" && umount "$2" && rmdir "$1" "$2"';
  const argv = enterLab(lab.init, "inside", ["sh", "-euc", script, "sh", root, disk]);
  await runChecked(`${machine.name}: remove the disk`, argv);
  const operator = utils.parseKey(readFileSync(lab.directory.operatorKey(), "utf8"));
  if (operator instanceof Error) throw operator;
  await installHosts(
    { ...lab, directory: lab.directory, record: { ...lab.record, machines: [machine] } },
    {
      hostKeys: new Map([[machine.name, makeKeyPair()]]),
      operatorKey: `${operator.type} ${operator.getPublicSSH().toString("base64")}`,
      diskSize: lab.record.diskSize ?? DISK_SIZE,
      files: [],
    },
  );
  await startHost(lab, machine);
}
