/** Ends the program together with its engine, and limits how long hanging providers can delay the end of a run. */

import { setTimeout } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { type RunningProcess, runningProcesses } from "../shared/processes";

/** This limit is longer than a provider's own retries, and than a few thousand deletions take. */
const MAX_END_SECONDS = 900;
/** The engine is looked for among this many ancestors: it is the program's grandparent, unless there is a wrapper. */
const GENERATIONS = 4;

/** Exits when the parent process is gone. Otherwise the program would go on making changes that no state records. */
export function endWithEngine(): void {
  const parent = process.ppid;
  const poll = (): void => {
    if (process.ppid !== parent) process.exit(1);
  };
  setInterval(poll, 1000).unref();
}

/**
 * Stops the provider plugins if they are still busy long after the program has finished. The official providers wait
 * forever for an API response, and the engine waits for them. Once they are stopped, the engine reports the failed
 * resources and saves its state, and the next run continues from there.
 * @param isAlone returns whether the stack has only the fleet. If it has other resources, no plugin is stopped.
 */
export function limitProviderWait(isAlone: () => Promise<boolean>): void {
  const seconds = Number(process.env["P2P_END_SECONDS"]) || MAX_END_SECONDS;
  const waited = setTimeout(seconds * 1000, undefined, { ref: false });
  void waited.then(async () => {
    if (await isAlone().catch(() => false)) await endPlugins(seconds);
  });
}

async function endPlugins(seconds: number): Promise<void> {
  const plugins = pluginsOfEngine(process.pid, runningProcesses());
  const what = plugins.length > 0 ? "they are stopped now" : "end the run with Ctrl-C";
  const reported = pulumi.log.error(
    `everything else was done ${seconds} s ago, and providers are still busy, perhaps with a request that gets no answer: ${what}; the next run continues from here`,
  );
  // The engine may no longer read messages.
  await Promise.race([reported.catch(() => undefined), setTimeout(1000)]);
  for (const pid of plugins) {
    try {
      process.kill(pid);
    } catch {
      // It has already ended.
    }
  }
}

/** Returns the process IDs of the plugins of the engine that runs the process `program`. */
export function pluginsOfEngine(program: number, processes: readonly RunningProcess[]): number[] {
  let pid: number | undefined = program;
  for (let generation = 0; generation < GENERATIONS; generation++) {
    pid = processes.find((one) => one.pid === pid)?.parent;
    // The engine has ended, and the new parent process may have plugins of other engines.
    if (generation === 0 && pid === 1) return [];
    const plugins = processes.filter(
      ({ parent, command }) => parent === pid && /\bpulumi-resource-\w+/.test(command),
    );
    if (plugins.length > 0) return plugins.map((one) => one.pid);
  }
  return [];
}
