/** Rolls tasks out in a stack that has no verdicts yet. */

import { HostParent } from "../../../../components/fleet/resources/p2pHost";
import { rollOut as run } from "../../../../components/fleet/rollout/resources/rollout";
import { type RolloutOptions } from "../../../../components/fleet/rollout/rolloutOptions";
import { type Task } from "../../../../components/fleet/run/task";
import { VerdictTracker } from "../../../../components/fleet/run/verdictTracker";
import { evidenceOf } from "../evidence";

export function rollOut(tasks: readonly Task[], options: RolloutOptions): ReturnType<typeof run> {
  const installed = tasks.map(
    ({ name, facts }) => [name, facts?.release.good ? facts : undefined] as const,
  );
  const voters = tasks.flatMap(({ name, isVoter }) => (isVoter ? name : []));
  const evidence = evidenceOf(Object.fromEntries(installed), voters);
  const verdicts = new VerdictTracker(tasks, evidence, options.settings);
  return run(tasks, options, verdicts, new HostParent("hosts"));
}
