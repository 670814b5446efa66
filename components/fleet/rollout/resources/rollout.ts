/** Registers every host's resources, and starts the waves of restarts. */

import * as pulumi from "@pulumi/pulumi";
import { HostParent } from "../../resources/p2pHost";
import { runProgress } from "../../resources/progress";
import { hasWork } from "../../resources/stage";
import { TOP_LEVEL } from "../../run/fleetConfig";
import { Forecast } from "../../run/forecast";
import { type Task, type TaskResult } from "../../run/task";
import { type Trials } from "../../run/trials";
import { type RolloutOptions } from "../rolloutOptions";
import { HostRun, isActing } from "./hostRun";
import { previewOptions, PreviewRun } from "./previewRun";
import { Waves } from "./waves";

/**
 * Runs all tasks. A preview makes the same decisions as `up`, on a forecast of the hosts' answers.
 * @returns the results of all tasks, including postponed ones
 */
export async function rollOut(
  tasks: readonly Task[],
  options: RolloutOptions,
  trials: Trials,
): Promise<ReadonlyMap<string, TaskResult>> {
  runProgress.begin(
    "prepare",
    tasks.filter(hasWork).map(({ name }) => name),
  );
  // Every `prepare` is registered before the first wait: they restart nothing, and if the program stopped before
  // registering them, the engine would delete them. Only a host whose daemon is replaced waits for its turn.
  const { prefix, parent } = options.scope ?? TOP_LEVEL;
  const newParent = (name: string) => new HostParent(prefix + name, { prefix }, { parent });
  const shared = options.stateFormat === 1 ? undefined : newParent("hosts");
  const forecast = pulumi.runtime.isDryRun() && new Forecast(tasks, options.selfManaged);
  const hosts = tasks.map((task) => {
    const host = [task, shared ?? newParent(task.name), options] as const;
    return forecast ? new PreviewRun(forecast, ...host) : new HostRun(...host);
  });
  if (hosts.some((host) => isActing(host) && host.task.together === "paths"))
    void pulumi.log.warn(
      "p2p:paths is off now: all daemons that had a forwarder restart at once, and for those seconds the voters have no quorum",
    );
  const idle = hosts.filter((host) => !isActing(host));
  const settled = idle.map((host) => host.postpone(host.task.activate.decision));
  const waves = new Waves(hosts, forecast ? previewOptions(options, forecast) : options, trials);
  await Promise.all([...settled, waves.run()]);
  return new Map(
    hosts.flatMap((host) => {
      const result = host instanceof PreviewRun ? host.planned : host.result;
      return result ? [[host.name, result]] : [];
    }),
  );
}
