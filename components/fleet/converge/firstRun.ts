/**
 * Stops a new stack that has another stack's inventory. The features make and import tunnels before the probe, so
 * holding the hosts would come too late.
 * Example: somebody runs `pulumi stack init staging` beside prod. The voters say that they are prod's, so `up` ends.
 * Rules: components/fleet/README.md#whose-a-host-is
 */

import { askHosts } from "../../host/probe/askHosts";
import { CLAIM_HOSTS, isSet } from "../common/overrides";
import { ownerOfRun, stackOn, whyNotFirstRun } from "../membership/hostOwner";
import { isFirstRun } from "../membership/owner";
import { ConfigError } from "../resources/config";
import { type RunStart } from "../run/hooks";

/** @throws ConfigError if the stack has deployed no host yet, and most hosts that answer belong to another one */
export async function refuseOtherStacksFleet(start: RunStart): Promise<void> {
  const { config, connector, shardPlan, previous } = start;
  // A copy of a divided fleet's settings lists the original among its shards, so those names prove nothing yet.
  const owner = ownerOfRun(config.fromVoters ? config : { ...config, shard: null });
  if (!owner.stacks || !isFirstRun(previous.hosts) || !config.probe || isSet(CLAIM_HOSTS)) return;
  const hosts = [...shardPlan.hosts.values()].flatMap((host) =>
    host.action === "deploy" && !host.selfManaged ? host : [],
  );
  const ask = async (areVoters: boolean) => {
    const asked = hosts.filter(
      ({ name }) => shardPlan.voters.declared.includes(name) === areVoters,
    );
    return [...(await askHosts(asked, connector, config))].filter(([, facts]) => facts.elevated);
  };
  // A voter that an older version has installed cannot tell whose it is.
  const voters = (await ask(true)).filter(([, facts]) => stackOn(facts) || !facts.release.current);
  const others = voters.some(([, facts]) => stackOn(facts)) ? [] : await ask(false);
  const why = whyNotFirstRun(new Map([...voters, ...others]), owner);
  if (why !== undefined) throw new ConfigError(why);
}
