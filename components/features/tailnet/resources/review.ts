/**
 * Reviews a run's changes to the tailnet before any is made, because a run that has cut its own SSH could not undo
 * them. It holds the unsafe ones, and puts the losses of the others into the plan.
 * Example: the new policy would cut the run's SSH, and gpu-1 is retired. The run only takes gpu-1 out of the live
 * policy.
 * Rules: components/features/tailnet/README.md#who-reaches-whom
 */

import { type FleetId, voterTag } from "../../../../hosts/plan/fleetId";
import { condition } from "../../../fleet/conditions/catalogue";
import { type Notice, notice } from "../../../fleet/conditions/notice";
import { ALL_HOSTS, change, fixThenUp } from "../../../fleet/conditions/step";
import { announce, announceList, planOutside } from "../../../fleet/resources/previewLog";
import { type RunStart } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { findLosses } from "../access/losses";
import { TailnetPolicy } from "../access/policy";
import { splitPorts } from "../access/rules";
import { type Peer, stringsIn } from "../access/selectors";
import { lossLine } from "../access/text";
import { type TailnetApi } from "../api";
import { LIVE, type PolicyDecision } from "../decidePolicy";
import { allPeers, type HostDevices } from "../hostDevices";
import { PolicyTextError } from "../hujson";
import { markedFleetPolicy, mergePolicy } from "../mergePolicy";
import { SSH_PORT } from "../policy";
import { policyChanges } from "../policyChanges";
import { withRevocations } from "../revocation";
import { sshConnections, type TailnetTopology } from "../run/connections";
import { guardChange, type GuardedChange, TAILNET_CUT_OFF } from "../run/guard";
import { isJoining } from "../run/joins";
import { wantedFleetPolicy, type PolicyContext, validated } from "../run/policy";
import { type TeamDevices } from "../run/teamDevices";
import { type TailnetSurvey } from "../survey";

const POLICY_HELD = condition({
  code: "tailnet-policy-held",
  light: "yellow",
  text: "The run cannot write the tailnet's policy.",
  remedy: "change the policy or the setting that the reason names",
  step: () => fixThenUp("Change the tailnet's policy, or the setting that the first line names"),
});

const POLICY_EDITED = condition({
  code: "tailnet-policy-edited",
  light: "yellow",
  text: "The tailnet's policy may have been edited during the run, and was left unchanged.",
  remedy: "run up again",
  step: () => change("To merge the fleet's rules into the tailnet's latest policy", ALL_HOSTS),
});

export interface Review {
  readonly start: RunStart;
  readonly context: PolicyContext;
  readonly api: TailnetApi | null;
  readonly survey: TailnetSurvey;
  readonly team: TeamDevices;
  /** This is false if no access may be revoked: the whole inventory change is held, or the engine may skip the policy. */
  readonly mayRevoke: boolean;
  /** True if the live policy may no longer be the survey's. */
  readonly isStale: boolean;
}

export interface Reviewed {
  readonly tasks: readonly Task[];
  readonly decision: PolicyDecision | null;
  readonly notices: readonly Notice[];
}

/** Returns the tasks and the policy that may go ahead. */
export async function reviewChanges(
  tasks: readonly Task[],
  wantedDecision: PolicyDecision | null,
  review: Review,
): Promise<Reviewed> {
  const { start, survey, team } = review;
  const isInOrder = wantedDecision === null || wantedDecision.kind === "in-order";
  if (isInOrder && !tasks.some(({ join }) => join?.decision.kind === "needed"))
    return { tasks, decision: wantedDecision, notices: [] };
  const { live, before, grantedPorts } = presentPolicy(review);
  const policyOf = (decision: PolicyDecision | null): TailnetPolicy =>
    decision?.kind === "write" ? new TailnetPolicy(decision.text, LIVE) : before;
  const topology: TailnetTopology = {
    plan: start.plan,
    hosts: team.hosts,
    operator: team.controllerAddresses,
    peers: allPeers(survey, team.hosts),
    grantedPorts,
  };
  const isHeld = wantedDecision?.kind === "held";
  const policies = { before, after: policyOf(wantedDecision), isHeld };
  const guarded = guardChange(tasks, policies, topology, start);
  const { policyHold } = guarded;
  const why = policyHold?.why ?? (isHeld ? wantedDecision.why : undefined);
  const stayingPeers = [
    ...[...team.hosts.values()].map(({ peer }) => peer),
    ...sshConnections(tasks, topology).map(({ from }) => from),
  ];
  const decision =
    why === undefined ? wantedDecision : await heldPolicy(why, live, stayingPeers, review);

  if (decision?.kind === "write" && live !== null) planOutside(policyChanges(live, decision.text));
  announceDevices(guarded, team.hosts, start.plan.fleetId);
  const losses = findLosses({ ...guarded.change, after: policyOf(decision) }, topology.peers);
  if (losses.length > 0) announceList("tailnet", "this access ends", losses.map(lossLine));
  if (decision?.kind === "write" && "why" in survey.devices)
    announce(`tailnet: what devices outside the fleet lose is not known: ${survey.devices.why}`);
  const usual = review.isStale ? POLICY_EDITED : POLICY_HELD;
  const entry = policyHold?.waits === false ? TAILNET_CUT_OFF : usual;
  return { tasks: guarded.tasks, decision, notices: why === undefined ? [] : [notice(entry, why)] };
}

/**
 * Returns the live policy. If it cannot be read, it is assumed to contain the fleet's rules, as the manual requires.
 */
function presentPolicy({ survey, context }: Review): {
  live: string | null;
  before: TailnetPolicy;
  grantedPorts: number[];
} {
  try {
    if ("value" in survey.policy) {
      const live = survey.policy.value;
      return {
        live,
        before: new TailnetPolicy(live, LIVE),
        grantedPorts: grantedPortsOf(live, context.plan.fleetId),
      };
    }
  } catch (error) {
    if (!(error instanceof PolicyTextError)) throw error;
  }
  const assumed = mergePolicy(
    '{"grants": []}',
    wantedFleetPolicy({ ...context, admitted: [] }),
    LIVE,
  );
  return { live: null, before: new TailnetPolicy(assumed, LIVE, true), grantedPorts: [] };
}

function grantedPortsOf(live: string, fleetId: FleetId): number[] {
  return markedFleetPolicy(live, LIVE, fleetId)
    .grants.flatMap(({ value }) => stringsIn(value["ip"]).map((one) => Number(splitPorts(one)[1])))
    .filter((port) => port !== SSH_PORT);
}

/**
 * When the new policy is held, this still removes the hosts that have left from the live policy, and changes nothing
 * else.
 */
async function heldPolicy(
  why: string,
  live: string | null,
  stayingPeers: readonly Peer[],
  { context, api, mayRevoke, isStale }: Review,
): Promise<PolicyDecision> {
  const text =
    live !== null && mayRevoke && !isStale
      ? withRevocations(live, wantedFleetPolicy(context), stayingPeers)
      : live;
  if (text === null || text === live) return { kind: "held", why };
  // With the last run's digests, the next run still sees the held edit of the base policy.
  const memory = context.previous.policy ?? { foreign: "", base: null };
  const notes = ["tailnet: the only change to the policy is the removal of hosts that have left"];
  return validated({ kind: "write", text, overwrite: true, memory, notes }, api);
}

function announceDevices(
  { tasks, change: { changed } }: GuardedChange,
  hosts: HostDevices,
  fleetId: FleetId,
): void {
  // A run can restore the voter tag, but never a device's owner or its other tags, so losing those is irreversible.
  const retaggedHosts = tasks.filter(isJoining).flatMap(({ name, join: { spec }, facts }) => {
    const tags = facts?.tailnet?.tags ?? [];
    const losesRights =
      tags.length === 0 ||
      tags.some((tag) => tag !== voterTag(fleetId) && !spec.tags.includes(tag));
    return spec.ownLogin === "replace" && losesRights ? name : [];
  });
  if (retaggedHosts.length > 0)
    announce(
      "tailnet: your own device gets the fleet's tags, in place of its owner or its present tags",
      "irreversible",
      retaggedHosts,
    );
  const renamed = [...changed].flatMap(([name, { dnsName }]) => {
    const before = hosts.get(name)?.peer.dnsName;
    return before === dnsName ? [] : [`${before} becomes ${dnsName}`];
  });
  if (renamed.length > 0) announceList("tailnet", "these names stop working", renamed);
}
