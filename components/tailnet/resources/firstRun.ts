/** Protects a running fleet from a new stack with the same fleet ID but other hosts, as when settings were copied. */

import * as pulumi from "@pulumi/pulumi";
import { deviceName } from "../../../hosts/plan/deviceName";
import { voterTag } from "../../../hosts/plan/fleetId";
import { factsOf } from "../../fleet/commandDecision";
import { copiedSettingsText, isFirstRun } from "../../fleet/membership/owner";
import { ALLOW_CUT_OFF, isSet } from "../../fleet/overrides";
import { type RunStart } from "../../fleet/resources/feature";
import { factsRequest } from "../../host/compare";
import { type Facts } from "../../host/facts";
import { renderAbsent } from "../../host/render";
import { findLosses } from "../access/losses";
import { TailnetPolicy } from "../access/policy";
import { type Peer } from "../access/selectors";
import { LIVE } from "../decidePolicy";
import { allPeers } from "../hostDevices";
import { fleetsIn } from "../otherFleets";
import { type TailnetSurvey } from "../survey";
import { deployedHosts } from "../tags";
import { policyDecision, type TailnetContext } from "./policy";
import { TeamDevices } from "./teamDevices";

/**
 * Stops such a stack's first run. Call it before any resource is registered, or the stack could take over the tunnels
 * too.
 * @throws RunError if the run would harm devices that are not in the inventory
 */
export async function guardFirstTailnetRun(
  start: RunStart,
  context: TailnetContext,
  survey: TailnetSurvey,
): Promise<void> {
  const { config, plan, previous } = start;
  if (!isFirstRun(previous.hosts) || config.fromVoters || isSet(ALLOW_CUT_OFF)) return;
  if ("why" in survey.policy || "why" in survey.devices) return;
  const live = survey.policy.value;
  const voterAddresses = survey.devices.value
    .filter(
      ({ tags, connectedToControl }) => connectedToControl && tags.includes(voterTag(plan.fleetId)),
    )
    .flatMap(({ addresses }) => addresses);
  const policyHasFleet = fleetsIn(survey).length > 0;
  if (!policyHasFleet && voterAddresses.length === 0) return;

  const team = new TeamDevices(start, context.settings, survey, await askForDevices(start));
  const peers = allPeers(survey, team.hosts);
  const peersOutsideInventory = peers.filter(
    (peer) => !team.hosts.has(peer.name) && !isIdleHost(peer, start),
  );
  const refuse = (harm: string, harmed: readonly Peer[]): void => {
    const names = harmed.map(({ name }) => name);
    if (names.length > 0) throw new pulumi.RunError(`tailnet: ${copiedSettingsText(harm, names)}`);
  };
  const decision = await policyDecision({ ...context, admitted: team.admitted() }, survey, null);
  if (policyHasFleet && decision?.kind === "write") {
    const [before, after] = [new TailnetPolicy(live, LIVE), new TailnetPolicy(decision.text, LIVE)];
    const namesLosingAccess = findLosses({ before, after, changed: new Map() }, peers).flatMap(
      ({ from }) => from,
    );
    refuse(
      "would take access from",
      peersOutsideInventory.filter(({ name }) => namesLosingAccess.includes(name)),
    );
  }
  // Two fleets with the same tags may need the same policy today, but would cut each other off in a later run.
  const isVoter = ({ addresses }: Peer) =>
    addresses.some((address) => voterAddresses.includes(address));
  refuse("would share its tags with the running voters", peersOutsideInventory.filter(isVoter));
}

/** Asks the hosts which devices they are, because two inventories may use the same names. */
async function askForDevices({
  config,
  connector,
  shardPlan,
}: RunStart): Promise<Map<string, Facts | undefined>> {
  const hosts = deployedHosts(shardPlan).filter(({ selfManaged }) => config.probe && !selfManaged);
  const targets = hosts.map(({ name, connection }) => {
    const absentSpec = renderAbsent(name);
    return {
      name,
      connection,
      request: { ...factsRequest(absentSpec, absentSpec, null), tailnet: true },
    };
  });
  const options = { parallel: config.probeParallel, longest: config.probeSeconds * 1000 };
  const probes = await connector.probe(targets, options);
  return new Map([...probes].map(([name, probe]) => [name, factsOf(probe)]));
}

/** Returns whether a device is that of an entry which is not deployed, such as a retired host. */
function isIdleHost(peer: Peer, { plan, inventory }: RunStart): boolean {
  return [...plan.hosts.values()].some(
    ({ name, action }) =>
      action !== "deploy" &&
      (peer.name === deviceName(name, plan.fleetId) ||
        peer.addresses.includes(inventory.fleet?.hosts.get(name)?.tailnetAddress ?? "")),
  );
}
