/** Hides the providers' commands and API keys from the daemon and the training loop, unless `p2p:providerAccess` is on. */

import { type Feature, type FeatureRun } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { assignLeader } from "../../../fleet/state/leader";
import { sha256 } from "../../../host/digest";
import { isLoop } from "../../../host/notes/loop";
import { providerNotices } from "./notices";
import { isWithheld, missesVastai, standInProgram, withoutProviders } from "./part";

export const providerAccessFeature: Feature = (start): Promise<FeatureRun> => {
  const { config, plan, shardPlan, previous } = start;
  if (config.state !== "present" || config.providerAccess) return Promise.resolve({});
  const program = standInProgram();
  const former = assignLeader(plan.coordinator, previous.leader).movedFrom.map(({ host }) => host);
  // A host's goal is made again after its probe, and the last one counts.
  const found = new Map<string, { fromDaemon: boolean; isIdle: boolean }>();
  const hostsWith = (key: "fromDaemon" | "isIdle"): string[] =>
    [...found]
      .flatMap(([name, one]) => (one[key] && shardPlan.hosts.has(name) ? [name] : []))
      .sort();
  const isDeployed = Object.keys(previous.hosts).length > 0;
  // A fleet without a spare vote could never restart its leader for this, so that restart may interrupt the quorum.
  const cannotWait = isDeployed && !previous.withoutProviders && plan.voters.margin <= 0;
  const withReason = (task: Task): Task =>
    cannotWait && task.name === plan.coordinator && found.get(task.name)?.fromDaemon
      ? { ...task, interruptsQuorum: "to take away the providers' commands and keys" }
      : task;
  return Promise.resolve({
    staged: new Map([[sha256(program), program]]),
    // The hook `part` would not do, because this depends on the secrets and the services that other features add.
    extend: (options) => ({
      ...options,
      parts(host, machine) {
        const fromDaemon = isWithheld(host, machine);
        const withholding = { fromDaemon, hasLed: former.includes(host.name), program };
        const parts = withoutProviders(options.parts?.(host, machine) ?? [], host, withholding);
        found.set(host.name, { fromDaemon, isIdle: missesVastai(parts, host) });
        return parts;
      },
    }),
    register: (tasks) => Promise.resolve(tasks.map(withReason)),
    notices: () =>
      providerNotices({
        leader: plan.coordinator,
        hosts: hostsWith("fromDaemon"),
        before: previous.withoutProviders,
        isDeployed,
        hasLoop: Object.values(config.services).some(({ command }) => isLoop(command)),
        idleOn: hostsWith("isIdle"),
      }).map((reason) => ({ light: "green", reason })),
    outputs: () => Promise.resolve({ withoutProviders: hostsWith("fromDaemon") }),
  });
};
