/** What the recap says about the list of nodes: who has left it, and where that is not in effect yet. Pure. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { condition } from "../../fleet/conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../fleet/conditions/notice";
import { byHand } from "../../fleet/conditions/step";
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
    ...(refused.length > 0
      ? [note(`still members, although their entries have errors: ${names(refused)}`)]
      : []),
    ...formerLeaders.map((name) =>
      note(`${name} keeps a voter's rights until the first up after it has stopped leading`),
    ),
  ];
}

function revocationNotices({ plan, last, next, reach }: ListChange): Notice[] {
  const revoked = Object.keys(last?.nodes ?? {}).filter((name) => !(name in next.nodes));
  if (revoked.length === 0) return [];
  if (!plan.voters.effective.some((voter) => reach.reached.includes(voter)))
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
