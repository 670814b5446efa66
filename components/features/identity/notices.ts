/** What the recap says about the list of nodes: who has left it, and where that is not in effect yet. Pure. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { END_JOBS } from "../../fleet/common/overrides";
import { condition } from "../../fleet/conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../fleet/conditions/notice";
import { TRAINS } from "../../fleet/conditions/rolloutHolds";
import { byHand, fixThenUp } from "../../fleet/conditions/step";
import { type NextStep } from "../../fleet/next/nextStep";
import { type IdentityState } from "../../fleet/state/identity";
import { hostList } from "../../shared/hostList";

const REVOCATION_WAITS = condition({
  code: "revocation-waits",
  light: "yellow",
  text: "The voters have not yet admitted or revoked a node.",
  remedy: "run up on the voters, in the stack that has them",
  step: () =>
    byHand(
      "Repeat the run on the voters, in the stack that has them, so that they get the new list of nodes",
    ),
});

/** Deployed hosts of this stack, by whether they have the run's list. */
export interface ListReach {
  readonly reached: readonly string[];
  readonly missed: readonly string[];
}

export interface ListChange {
  readonly plan: FleetPlan;
  readonly last: Pick<IdentityState, "nodes"> | undefined;
  readonly next: Pick<IdentityState, "nodes">;
  readonly reach: ListReach;
  /** The uninstall of these retired hosts waits for a job. @default none */
  readonly busyRetirees?: readonly string[];
  /** In a stack without the voters: the one that has them. `last` is that stack's then. */
  readonly votersStack?: string | undefined;
}

const names = (hosts: readonly string[]): string => hostList(hosts, 8);
const note = (reason: string): Notice => ({ light: "green", reason });
const warning = (reason: string): Notice => notice(REVOCATION_WAITS, reason);

export function listNotices(change: ListChange): Notice[] {
  const { plan, next, votersStack } = change;
  const members = Object.keys(next.nodes);
  const refused = members.filter((name) => plan.hosts.get(name)?.action === "refused");
  const formerLeaders = members.filter(
    (name) =>
      next.nodes[name]?.role === "voter" &&
      plan.hosts.get(name)?.action === "deploy" &&
      name !== plan.coordinator &&
      !plan.voters.declared.includes(name),
  );
  return [
    ...(votersStack === undefined ? revocationNotices(change) : shardNotices(change, votersStack)),
    ...retireeNotices(change),
    ...(refused.length > 0
      ? [note(`still members, although their entries have errors: ${names(refused)}`)]
      : []),
    ...formerLeaders.map((name) =>
      note(`${name} keeps a voter's rights until the first up after it has stopped leading`),
    ),
  ];
}

const reachesVoter = ({ plan, reach }: ListChange): boolean =>
  plan.voters.effective.some((voter) => reach.reached.includes(voter));

/** Says that a stolen host is locked out, because its deferred uninstall would suggest that nothing has happened yet. */
function retireeNotices(change: ListChange): Notice[] {
  const hosts = (change.busyRetirees ?? []).filter((name) => !(name in change.next.nodes));
  if (hosts.length === 0 || !reachesVoter(change)) return [];
  const fact = `${names(hosts)} ${hosts.length === 1 ? "is" : "are"} revoked already`;
  const step: NextStep = {
    ...fixThenUp(
      `Nothing is urgent, because ${fact}. For the uninstall, let the job there finish`,
      { limit: hosts },
    ),
    or: [
      { advice: "end that job, which is then lost", up: { limit: hosts, variables: [END_JOBS] } },
    ],
    urgency: "host",
    covers: { hosts },
  };
  return [{ ...notice(TRAINS, `${fact}, and only the uninstall waits for a job`), step }];
}

function revocationNotices(change: ListChange): Notice[] {
  const { last, next, reach } = change;
  const revoked = Object.keys(last?.nodes ?? {}).filter((name) => !(name in next.nodes));
  if (revoked.length === 0) return [];
  if (!reachesVoter(change))
    return [warning(`not revoked yet: ${names(revoked)}; no voter gets the new list in this run`)];
  const later =
    reach.missed.length === 0
      ? ""
      : `; these hosts learn it from a voter, within a minute of reaching one: ${names(reach.missed)}`;
  return [note(`revoked certificates: ${names(revoked)}${later}`)];
}

function shardNotices({ last, next }: ListChange, stack: string): Notice[] {
  const all = new Set([...Object.keys(last?.nodes ?? {}), ...Object.keys(next.nodes)]);
  const differing = [...all].filter(
    (name) => last?.nodes[name]?.fingerprint !== next.nodes[name]?.fingerprint,
  );
  if (differing.length === 0) return [];
  return [
    withAdvice(
      warning(
        `the voters admit and revoke nodes, and the stack ${stack} has not done that for ${names(differing.sort())}`,
      ),
      ": run up there too",
    ),
  ];
}
