/** Reports known bugs in the team's code, and turns on the training loop's evaluations unless such a bug forbids it. */

import * as pulumi from "@pulumi/pulumi";
import { deployedHosts } from "../../../hosts/plan/action";
import { type Feature, type FeatureRun, type RunStart } from "../../fleet/run/hooks";
import { readState } from "../../fleet/state/read";
import { type Facts } from "../../host/facts";
import {
  checkoutOf,
  type Checkouts,
  faultyCode,
  haveFaultsChanged,
  rememberedCheckouts,
} from "./checkouts";
import { daemonUrl, withEvaluations, withholdingHosts } from "./evaluations";
import { evaluationNotices, faultNotices } from "./notices";
import { checkoutsAfterRun } from "./resources";

type Seen = ReadonlyMap<string, Facts | undefined>;

export const faultsFeature: Feature = (start): Promise<FeatureRun> => {
  const { config, plan, shardPlan } = start;
  if (config.state !== "present") return Promise.resolve({});
  const { lastOutputs } = config.scope;
  const leader = deployedHosts(shardPlan).find(({ coordinator }) => coordinator);
  const url =
    leader && config.ringrift?.evaluations ? daemonUrl(leader, config.requireAuth) : undefined;
  let checkouts: Checkouts = new Map();
  let areFaultsNew = false;
  let withheldFor: readonly string[] = [];
  const decide = (seen: Seen): void => {
    checkouts = knownCheckouts(start, seen);
    if (leader && url) withheldFor = withholdingHosts(config, leader.name, checkouts, seen);
  };
  decide(new Map());
  return Promise.resolve({
    extend: (options) => ({
      ...options,
      parts(host, machine) {
        const parts = options.parts?.(host, machine) ?? [];
        if (url === undefined || host.name !== leader?.name || withheldFor.length > 0) return parts;
        return parts.map((one) => withEvaluations(one, url));
      },
    }),
    revise(seen) {
      const wasWithheld = withheldFor.length > 0;
      decide(seen);
      return wasWithheld !== withheldFor.length > 0;
    },
    async inspect(end) {
      const before = checkouts;
      checkouts = await checkoutsAfterRun(start, end, before);
      // A preview has not seen the new commit, so it has no evidence that a fault is gone.
      const observed = pulumi.runtime.isDryRun() ? before : checkouts;
      areFaultsNew = haveFaultsChanged(rememberedCheckouts(lastOutputs), before, observed);
    },
    notices() {
      const unknown = deployedHosts(plan).flatMap(({ name }) => (checkouts.has(name) ? [] : name));
      const lastNotices = readState(lastOutputs, "recap").recap?.notices;
      const state = { config, plan, leader, checkouts, withheldFor, unknown, lastNotices };
      return [...faultNotices(checkouts, areFaultsNew), ...evaluationNotices(state)];
    },
    // Even an empty list is written, because an output that only the update has would violate a saved plan.
    outputs: () => Promise.resolve({ codeFaults: faultyCode(checkouts) }),
  });
};

/**
 * Returns each host's checkout. A host that cannot be probed may still get work, so it keeps the faults that it had in
 * the last run.
 */
function knownCheckouts({ config, shardPlan }: RunStart, seen: Seen): Checkouts {
  const remembered = rememberedCheckouts(config.scope.lastOutputs);
  return new Map(
    deployedHosts(shardPlan).flatMap(({ name, selfManaged }) => {
      const checkout = checkoutOf(seen.get(name)) ?? remembered.get(name);
      return checkout && !selfManaged ? [[name, checkout] as const] : [];
    }),
  );
}
