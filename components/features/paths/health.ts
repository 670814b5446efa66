/** How a host reaches the voters and relays, and how far it is from reaching too few voters. */

import { quorumOf } from "../../../hosts/plan/voters";
import { plural } from "../../fleet/common/amounts";
import { type Facts } from "../../host/facts";

export interface PathsStatus {
  /** Peers by the path that is taken to them now. */
  readonly active: Readonly<Record<string, number>>;
  /** Voters and relays with the path in use; null: no working path. */
  readonly peers: Readonly<Record<string, string | null>>;
  /** `spare`: it survives any single failure; `last`: one more failure would cut it off; `cut off`: it reaches too few voters. */
  readonly verdict: "spare" | "last" | "cut off" | "unknown";
  /** A kind of path without which too few voters can be reached. */
  readonly lastPath: string | null;
  /** Voters that must not fail, sorted. */
  readonly lastVoters: readonly string[];
  /** Voters and relays without a working path, sorted. */
  readonly unreachable: readonly string[];
  /** Voters and relays that can be reached, but whose daemon does not answer; sorted. */
  readonly silent: readonly string[];
  /** For a host that is reached only over relays: each relay, with null if connected, else the reason. */
  readonly relays: Readonly<Record<string, string | null>>;
  /** The nodes from which the host copies files through a tunnel; absent if there are none. */
  readonly filesByTunnel?: readonly string[];
  /** Problems of the forwarder itself; empty if there are none. */
  readonly problem: string;
}

/** Nodes that the host has to reach. */
export interface Electorate {
  readonly self: string;
  /** Effective voters. */
  readonly voters: readonly string[];
  /** The majority of the declared voters. */
  readonly quorum: number;
}

type PathsFact = NonNullable<Facts["paths"]>;

/** @returns null where the host has no path forwarder */
export function pathsOf(
  facts: Pick<Facts, "paths"> | undefined,
  electorate: Electorate,
): PathsStatus | null {
  const paths = facts?.paths ?? null;
  if (paths === null) return null;
  const watched = Object.entries(paths.watched).sort(([a], [b]) => (a < b ? -1 : 1));
  const via = watched.map(([name, { active, up }]): [string, string | null] => [
    name,
    active !== null && up.includes(active) ? active : (up[0] ?? null),
  ]);
  const active: Record<string, number> = {};
  for (const [, path] of via) if (path !== null) active[path] = (active[path] ?? 0) + 1;
  const base = {
    active,
    peers: Object.fromEntries(via),
    unreachable: via.filter(([, path]) => path === null).map(([name]) => name),
    silent: watched.filter(([, peer]) => isSilent(peer)).map(([name]) => name),
    relays: paths.relays,
    ...(paths.filesByTunnel && { filesByTunnel: paths.filesByTunnel }),
    problem: problemOf(paths),
  };
  return { ...base, ...judge(paths, electorate) };
}

type Judgement = Pick<PathsStatus, "verdict" | "lastPath" | "lastVoters">;

function judge({ watched }: PathsFact, { self, ...known }: Electorate): Judgement {
  // A host in another mesh has no voters in its plan, so those that its forwarder knows are used.
  const voters = known.voters.length > 0 ? known.voters : Object.keys(watched);
  const quorum = known.voters.length > 0 ? known.quorum : quorumOf(voters.length);
  const others = voters.filter((name) => name !== self);
  // A voter counts itself. If too few can vote at all, paths are not the cause, so reaching all of them is enough.
  const needed = Math.min(quorum, voters.length) - (voters.length - others.length);
  const nothing = { lastPath: null, lastVoters: [] };
  if (Object.keys(watched).length === 0) return { verdict: "unknown", ...nothing };
  const reached = (without?: string): string[] =>
    others.filter((name) => watched[name]?.up.some((path) => path !== without));
  const now = reached();
  if (now.length < needed) return { verdict: "cut off", ...nothing };
  const kinds = [...new Set(now.flatMap((name) => watched[name]?.up ?? []))].sort();
  const lastPath = kinds.find((kind) => reached(kind).length < needed) ?? null;
  const lastVoters = now.length === needed ? now.toSorted() : [];
  const isLast = lastPath !== null || lastVoters.length > 0;
  return { verdict: isLast ? "last" : "spare", lastPath, lastVoters };
}

function isSilent({ up, daemon }: PathsFact["watched"][string]): boolean {
  return up.length > 0 && daemon !== null && daemon !== "up" && daemon !== "unknown";
}

function problemOf({ error, mistake, waiting, troubles }: PathsFact): string {
  if (error) return `the forwarder does not answer: ${error}`;
  const problems = [mistake && `new settings rejected: ${mistake}`, ...waiting, ...troubles];
  return problems.find((text) => text) ?? "";
}

/**
 * Describes a host's paths for one cell of a table, as in `4 peers over tailscale, 1 over cloudflare; depends on
 * tailscale`.
 */
export function describePaths(status: PathsStatus | null): string {
  if (status === null) return "-";
  const { verdict, active, unreachable, silent, problem } = status;
  const taken = Object.entries(active)
    .sort(([pathA, countA], [pathB, countB]) => countB - countA || (pathA < pathB ? -1 : 1))
    .map(([path, count], index) => {
      const peers = index === 0 ? plural(count, "peer") : String(count);
      return `${peers} ${path === "direct" ? "directly" : `over ${path}`}`;
    })
    .join(", ");
  const parts = [
    ...(problem === "" ? [] : [problem]),
    ...(verdict === "cut off" ? [`CUT OFF from ${unreachable.join(", ") || "the voters"}`] : []),
    ...(taken === "" ? [] : [taken]),
    ...describeRelays(status.relays),
    ...(verdict !== "cut off" && unreachable.length > 0
      ? [`no path to ${unreachable.join(", ")}`]
      : []),
    ...(silent.length > 0 ? [`no daemon at ${silent.join(", ")}`] : []),
    ...(verdict === "last" ? [`depends on ${lastOf(status)}`] : []),
  ];
  return parts.join("; ") || "no peers";
}

/** Returns texts such as `reached over r1` and `not over r2: connection refused`. */
function describeRelays(relays: PathsStatus["relays"]): string[] {
  const entries = Object.entries(relays);
  const good = entries.filter(([, why]) => why === null).map(([relay]) => relay);
  const lost = entries.flatMap(([relay, why]) => (why === null ? [] : [`${relay}: ${why}`]));
  return [
    ...(good.length > 0 ? [`reached over ${good.join(", ")}`] : []),
    ...(lost.length > 0
      ? [`${good.length > 0 ? "not over" : "OUT OF REACH without a relay,"} ${lost.join(", ")}`]
      : []),
  ];
}

/** Names the path and the voters that must not fail, such as `cloudflare, h1 and h2`. */
export function lastOf({ lastPath, lastVoters }: PathsStatus): string {
  const path = lastPath === "direct" ? "the direct path" : lastPath;
  const parts = [...(path === null ? [] : [path]), ...lastVoters];
  const last = parts.pop() ?? "";
  return parts.length === 0 ? last : `${parts.join(", ")} and ${last}`;
}
