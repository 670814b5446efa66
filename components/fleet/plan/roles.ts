/** Says in words who joins, who votes and who leads. Pure. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Change } from "../common/planTypes";

export interface Roles {
  readonly voters: readonly string[];
  readonly leader: string | null;
}

export interface RoleChanges {
  readonly leader: Change | undefined;
  readonly voters: Change | undefined;
  /** The old and the new leader, if they differ. */
  readonly movedLeaders: readonly string[];
  /** The hosts that become voters, or stop being voters. */
  readonly movedVoters: readonly string[];
}

/** Names the change of the leader among a plan's entries. */
export const LEADER = "leader";

export const roleOf = ({ coordinator, voter }: DeployHostPlan): string =>
  coordinator ? "the leader" : voter ? "a voter" : "a worker";

export function roleChanges(before: Roles, after: Roles): RoleChanges {
  const gone = before.voters.filter((name) => !after.voters.includes(name));
  const added = after.voters.filter((name) => !before.voters.includes(name));
  const [old, now] = [before.leader, after.leader];
  const size = after.voters.length;
  const quorum =
    before.voters.length === size ? "" : `; the quorum is ${Math.floor(size / 2) + 1} of ${size}`;
  const signed = [...gone.map((name) => `-${name}`), ...added.map((name) => `+${name}`)];
  const text = `${old ?? "(not set)"} → ${now ?? "(not set)"}`;
  return {
    leader: old === now ? undefined : { name: LEADER, text, short: leaderSentence(old, now) },
    voters:
      signed.length === 0
        ? undefined
        : { name: "voters", text: signed.join(" "), short: votersSentence(gone, added) + quorum },
    movedLeaders: old === now ? [] : [old, now].flatMap((name) => name ?? []),
    movedVoters: [...gone, ...added],
  };
}

function leaderSentence(old: string | null, now: string | null): string {
  if (now === null) return `${old} is no longer the leader, and no host takes its place`;
  return old === null ? `${now} becomes the leader` : `${now} replaces ${old} as the leader`;
}

function votersSentence(gone: readonly string[], added: readonly string[]): string {
  const [from, to] = [gone.join(", "), added.join(", ")];
  if (added.length === 0)
    return `${from} ${gone.length === 1 ? "is no longer a voter" : "are no longer voters"}`;
  if (gone.length === 0) return `${to} ${added.length === 1 ? "becomes a voter" : "become voters"}`;
  return added.length === 1
    ? `${to} replaces ${from} as a voter`
    : `${to} replace ${from} as voters`;
}
