import { cpus } from "node:os";
import pLimit from "p-limit";
import {
  type InstallArgs,
  installHosts,
  type LabHandle,
  startHost,
  waitForLogin,
} from "../hosts/boot";
import { isAlive } from "../hosts/machine";
import { makeRouter } from "../hosts/router";
import { type LabKeys } from "./labFiles";
import { type Progress } from "./progress";

export interface BootArgs extends Pick<InstallArgs, "diskSize" | "files"> {
  readonly keys: LabKeys;
}

const BOOTS_PER_CORE = 16;

/** Creates and boots all hosts that are not dead, and returns once each accepts logins. */
export async function bootAll(lab: LabHandle, args: BootArgs, progress: Progress): Promise<void> {
  const machines = lab.record.machines.filter(isAlive);
  const started = performance.now();
  const seconds = (): string => ((performance.now() - started) / 1000).toFixed(1);
  const { keys, ...rest } = args;
  const operatorKey = keys.operator.public;
  await installHosts(lab, { hostKeys: keys.hosts, operatorKey, ...rest });
  progress.step(`hosts: ${machines.length} roots made in ${seconds()} s`);
  // If hundreds boot at once, systemd gives up on services that take too long to start.
  const boots = pLimit(BOOTS_PER_CORE * cpus().length);
  // A handshake uses CPU time for both sides, and both run on this machine.
  const handshakes = pLimit(2 * cpus().length);
  await Promise.all(
    machines.map((machine) =>
      boots(async () => {
        if (machine.nat) await makeRouter(lab, machine);
        await startHost(lab, machine);
        await handshakes(() => waitForLogin(lab, machine));
        const what = `${machine.kind}, ${machine.user}@${machine.address}${machine.nat ? ", behind NAT" : ""}`;
        progress.step(`${machine.name}: up after ${seconds()} s (${what})`);
      }),
    ),
  );
}
