/**
 * Begins a rollout: it registers every host's resources, and starts the waves of restarts.
 * Example: h1 is in order, and w1 and w2 get new code. Both are prepared, and each then waits for its turn.
 * Rules: components/fleet/rollout/README.md#a-bad-commit-then-a-good-one
 */

import * as pulumi from "@pulumi/pulumi";
import { HostParent } from "../../resources/p2pHost";
import { runProgress } from "../../resources/progress";
import { hasWork } from "../../resources/stage";
import { type CommandResult } from "../../run/commandResult";
import { TOP_LEVEL } from "../../run/fleetConfig";
import { Forecast } from "../../run/forecast";
import { type Task, type TaskResult } from "../../run/task";
import { type VerdictTracker } from "../../run/verdictTracker";
import { chooseCanary } from "../canary";
import { type RolloutOptions } from "../rolloutOptions";
import { canaryHosts } from "../soak";
import { HostRun, needsActivation } from "./hostRun";
import { previewOptions, PreviewRun } from "./previewRun";
import { Waves } from "./waves";

/**
 * Runs all tasks. A preview makes the same decisions as `up`, on a forecast of the hosts' answers.
 * @param shared is the parent of all hosts' commands; without it, each host gets its own
 * @returns the results of all tasks, including postponed ones
 */
export async function rollOut(
  tasks: readonly Task[],
  options: RolloutOptions,
  codeVerdicts: VerdictTracker,
  shared?: HostParent,
): Promise<ReadonlyMap<string, TaskResult>> {
  runProgress.begin(
    "prepare",
    tasks.filter(hasWork).map(({ name }) => name),
  );
  // Every `prepare` is registered before the first wait: they restart nothing, and if the program stopped before
  // registering them, the engine would delete them. Only a host whose daemon is replaced waits for its turn.
  const { prefix, parent } = options.scope ?? TOP_LEVEL;
  const newParent = (name: string) => new HostParent(prefix + name, { prefix }, { parent });
  const forecast = pulumi.runtime.isDryRun() && new Forecast(tasks, options.selfManaged);
  const waveOptions = forecast ? previewOptions(options, forecast) : options;
  const candidates = canaryHosts(tasks, waveOptions, codeVerdicts);
  const canary = chooseCanary(candidates, options.hasOtherWorkers);
  const behindCanary = (task: Task): Task => {
    const isBehind = canary.kind === "host" && canary.name !== task.name;
    if (!isBehind || !codeVerdicts.needsCanary(task.name) || task.prepare.inTurn) return task;
    const inTurn = async (work: () => Promise<CommandResult>): Promise<CommandResult> => {
      await hosts.find(({ name }) => name === canary.name)?.headStart.wait();
      return work();
    };
    return { ...task, prepare: { ...task.prepare, inTurn } };
  };
  const hosts: HostRun[] = tasks.map(behindCanary).map((task) => {
    const host = [task, shared ?? newParent(task.name), options, codeVerdicts] as const;
    return forecast ? new PreviewRun(forecast, ...host) : new HostRun(...host);
  });
  if (hosts.some((host) => needsActivation(host) && host.task.together === "paths"))
    void pulumi.log.warn(
      "p2p:paths is off now: all daemons that had a forwarder restart at once, and for those seconds the voters have no quorum",
    );
  const idle = hosts.filter((host) => !needsActivation(host));
  const settled = idle.map((host) => host.postpone(host.task.activate.decision));
  const waves = new Waves(hosts, candidates, waveOptions, codeVerdicts);
  // An uninstall begins by looking for deferred hosts among these.
  if (options.backbone) await Promise.all(settled);
  await Promise.all([...settled, waves.run()]);
  return new Map(
    hosts.flatMap((host) => {
      const result = host instanceof PreviewRun ? host.planned : host.result;
      return result ? [[host.name, result]] : [];
    }),
  );
}
