/** Says what the team's programs lose under our set-up. It changes no host, because giving it back can do harm too. */

import * as pulumi from "@pulumi/pulumi";
import { matchesLimit } from "../../../fleet/common/limit";
import { type Notice } from "../../../fleet/conditions/notice";
import { stackName } from "../../../fleet/resources/stackRun";
import { type GoalOptions, presentGoal } from "../../../fleet/run/goals";
import { type Feature, type RunStart } from "../../../fleet/run/hooks";
import { type Facts } from "../../../host/facts";
import { withoutGpuCheck } from "../../../host/probe/types";
import { lockedFacts } from "../../../host/sudoPassword";
import { lostProgramNotes, missingAwsNotices } from "./notes";

const BEFORE_TAKEOVER =
  "a takeover turns off parts of your programs, such as the merge of ratings and tournaments. Read first what stops, and what to use instead: docs/reference/daemon.md#what-changes-for-your-programs";

export const programsFeature: Feature = (start) => {
  const { config } = start;
  if (config.state !== "present") return Promise.resolve({});
  let options: GoalOptions;
  let notices: readonly Notice[] = [];
  return Promise.resolve({
    extend: (latest) => (options = latest),
    async register(tasks) {
      const probed = tasks.flatMap(({ name, facts, activate }) =>
        facts && activate.spec.state === "present" ? [[name, facts] as const] : [],
      );
      const all = [...probed, ...(await probeLockedMacs(start, options))];
      const seen = new Map(all.filter(([name]) => matchesLimit(name, config.limit)));
      const isFirstPreview = pulumi.runtime.isDryRun() && awaitsTakeover(all);
      const notes = [...(isFirstPreview ? [BEFORE_TAKEOVER] : []), ...lostProgramNotes(seen)];
      notices = [
        ...notes.map((reason): Notice => ({ light: "green", reason })),
        ...missingAwsNotices(seen, { stack: stackName() }),
      ];
      return tasks;
    },
    notices: () => notices,
  });
};

type Probed = readonly (readonly [name: string, facts: Facts])[];

/** Returns whether hosts have old daemons or their managers, and none has been taken over yet. */
function awaitsTakeover(hosts: Probed): boolean {
  return (
    hosts.some(([, { oldDaemon, competitors }]) => oldDaemon ?? competitors[0]) &&
    hosts.every(([, { release }]) => !release.good)
  );
}

/** Probes the Macs whose sudo needs a password. A run leaves those out, but their programs can be seen without root. */
async function probeLockedMacs(
  { config, connector, shardPlan }: RunStart,
  options: GoalOptions,
): Promise<Probed> {
  const targets = [...shardPlan.hosts.values()].flatMap((host) =>
    host.action === "deploy" &&
    host.byInstaller &&
    host.selfManaged &&
    matchesLimit(host.name, config.limit)
      ? [withoutGpuCheck(presentGoal(host, options).target)]
      : [],
  );
  if (targets.length === 0) return [];
  const probes = await connector.probe(targets, { longest: config.probeSeconds * 1000 });
  return [...probes].flatMap(([name, probe]) => {
    const facts = lockedFacts(probe);
    return facts ? [[name, facts] as const] : [];
  });
}
