/** Says in words who joins, who votes, who leads, and who is in the peer list. Pure. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Change } from "../common/planTypes";
import { type PlainOutputs } from "../state/outputs";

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

export type PeerList = Pick<PlainOutputs, "peers" | "p2pDiscovery">;

/** Says how the output `peers` changes, with hosts' names in place of their addresses. */
export function peerListChange(before: PeerList, after: PeerList): Change | undefined {
  const only = (list: PeerList, other: PeerList): string[] =>
    list.peers.filter((peer) => !other.peers.includes(peer)).map((peer) => hostAt(peer, list));
  const [gone, added] = [only(before, after), only(after, before)];
  const changes = [
    ...gone.filter((name) => !added.includes(name)).map((name) => `-${name}`),
    ...added.filter((name) => !gone.includes(name)).map((name) => `+${name}`),
  ];
  const moved = added.filter((name) => gone.includes(name));
  const text = [changes.join(" "), moved.length > 0 && `a new address for ${moved.join(", ")}`]
    .filter(Boolean)
    .join("; ");
  return text ? { name: "peer list", text } : undefined;
}

/** Returns the name of the host that has this entry of the list, or else the entry. */
function hostAt(peer: string, { p2pDiscovery }: PeerList): string {
  const isAt = (address: string | null): boolean =>
    address !== null && [address, `[${address}]`].some((one) => `${peer}:`.startsWith(`${one}:`));
  const found = Object.entries(p2pDiscovery.nodes).find(([, node]) =>
    [node.loopback, node.tailscale_ip, node.p2p_url, node.direct].some(isAt),
  );
  return found?.[0] ?? peer;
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
