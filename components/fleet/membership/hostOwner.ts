/** Decides which fleet and stack has a host, so that no other stack changes it. Pure. */

import { describeFleet, type FleetId } from "../../../hosts/plan/fleetId";
import { type Facts } from "../../host/facts";
import { type ProbeResult } from "../../host/probe/types";
import { hostList } from "../../shared/hostList";
import { CLAIM_HOSTS } from "../common/overrides";
import { type LastHost } from "../run/dropped";
import { type FleetConfig } from "../run/fleetConfig";
import { readState } from "../state/read";
import { isFirstRun } from "./owner";

/** Says which hosts are a stack's own. */
export interface HostOwner {
  readonly fleetId: FleetId;
  /** The stack's name, its former ones, and those of its shards. @default names are not checked */
  readonly stacks?: readonly string[] | undefined;
}

/** Returns the names of a stack and of the others into which its fleet is divided. */
export const withShards = (stack: string, { shard }: Pick<FleetConfig, "shard">): string[] =>
  [stack, shard?.voters ?? [], Object.keys(shard?.stacks ?? {})].flat();

export function ownerOfRun(config: FleetConfig): HostOwner {
  const { fleetId, scope, fromVoters } = config;
  if (scope.stack === undefined) return { fleetId };
  const { stackNames = [] } = readState(scope.lastOutputs, "stackNames");
  const names = [withShards(scope.stack, config), stackNames, fromVoters?.stackNames ?? []];
  return { fleetId, stacks: [...new Set(names.flat())].sort() };
}

/** Returns the output that lets later runs know these names. A stack without a deployed host may be a copy, so it keeps no shard's. */
export function storedNames(config: FleetConfig, hosts: Readonly<Record<string, LastHost>>) {
  const { stacks } = ownerOfRun(isFirstRun(hosts) ? { ...config, shard: null } : config);
  return stacks && { stackNames: stacks };
}

/** Returns the stack that a host records. A cloned disk has the name of the original's, which says nothing about the clone. */
export const stackOn = ({ stack, isCopy }: Facts): string | undefined =>
  isCopy ? undefined : (stack ?? undefined);

/** Returns the stack that has a host of this fleet's ID, unless that is one of the owner's. */
export function otherStackOn(facts: Facts, { fleetId, stacks }: HostOwner): string | undefined {
  const stack = (facts.fleetId ?? undefined) === fleetId ? stackOn(facts) : undefined;
  return stack === undefined || (stacks?.includes(stack) ?? true) ? undefined : stack;
}

function otherOwnerOf(facts: Facts, owner: HostOwner): string | undefined {
  const fleetId = facts.fleetId ?? undefined;
  const isFree = fleetId === undefined && facts.release.current === null && !stackOn(facts);
  if (!isFree && fleetId !== owner.fleetId) {
    const id = fleetId === undefined ? "no p2p:fleetId" : `the p2p:fleetId ${fleetId}`;
    const name = stackOn(facts);
    return name === undefined ? describeFleet(fleetId) : `the stack ${name}, which has ${id}`;
  }
  const stack = otherStackOn(facts, owner);
  return stack && `the stack ${stack}`;
}

/** Drops the facts of another owner's host, so that no decision takes its daemon, device or tunnel for this fleet's. */
function asOwnHost(probe: ProbeResult, owner: HostOwner): ProbeResult {
  if (!("facts" in probe) || !probe.facts?.elevated) return probe;
  const other = otherOwnerOf(probe.facts, owner);
  if (other === undefined) return probe;
  const reason = `it belongs to ${other}`;
  return { ...probe, class: "degraded", facts: null, hasOtherOwner: true, reason };
}

export const ownProbes = (
  probes: ReadonlyMap<string, ProbeResult>,
  owner: HostOwner,
): Map<string, ProbeResult> =>
  new Map([...probes].map(([name, probe]) => [name, asOwnHost(probe, owner)]));

/** Returns the error for a first run, if most of the hosts that have answered belong to another stack. */
export function whyNotFirstRun(
  answers: ReadonlyMap<string, Facts>,
  owner: HostOwner,
): string | undefined {
  const taken = [...answers].flatMap(([name, facts]) => {
    const stack = otherStackOn(facts, owner);
    return stack === undefined ? [] : { name, stack };
  });
  if (taken.length * 2 <= answers.size) return undefined;
  const stacks = hostList([...new Set(taken.map(({ stack }) => stack))], 3);
  const hosts = hostList(
    taken.map(({ name }) => name),
    8,
  );
  return (
    `this stack's first run is held, and nothing was changed: the stack ${stacks} has ${hosts}. ` +
    "A second fleet needs an inventory with other machines, and an ID of its own: pulumi config set p2p:fleetId NAME. " +
    `If this stack replaces that one, run up once with ${CLAIM_HOSTS}=true`
  );
}
