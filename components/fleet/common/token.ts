/** Decides which cluster token each daemon has to require: at once with forwarders, else once every host has its file. */

import { mostCommon } from "../../shared/order";

export interface TokenHolder {
  readonly name: string;
  /** The token's file exists, or can be written in this run. */
  readonly canHave: boolean;
  /** Digest that the host's release requires now; null: none; undefined: it has no release, or was not probed. */
  readonly requires: string | null | undefined;
  /** The daemon is reached only through its path forwarder, which adds the token to requests. */
  readonly addsToken: boolean;
  /** True for a host whose report decides only about itself, as long as a voter runs. @default false */
  readonly isWorker?: boolean;
}

export interface TokenDecision {
  /** Digest of the token that each host's release requires in this run; null: none. */
  readonly required: ReadonlyMap<string, string | null>;
  /** Hosts that delay the switch, sorted; empty when it happens or is not needed. */
  readonly missing: readonly string[];
  /**
   * How running daemons change their token: in the ordinary waves if forwarders hide the difference, else all at once,
   * because a daemon that requires a token refuses requests without it.
   */
  readonly change: "none" | "waves" | "at once";
  /** Hosts that prevent a switch in waves, sorted. */
  readonly withoutForwarder: readonly string[];
}

export interface TokenRules {
  /** The first token waits for every host, because a silent one may have no forwarder. @default false */
  readonly firstWaitsForAll?: boolean;
  /** The run may finish a switch that most voters have made, but begins none. @default false */
  readonly beginsNothing?: boolean;
}

/**
 * Decides on a switch of the token. With forwarders, each host adds its own token, so no host waits for another.
 * Without them, the switch begins when every host can have the token.
 * @param wanted digest of the token that daemons have to require; null: none
 */
export function decideToken(
  wanted: string | null,
  hosts: readonly TokenHolder[],
  { firstWaitsForAll = false, beginsNothing = false }: TokenRules = {},
): TokenDecision {
  const running = hosts.filter(({ requires }) => requires !== undefined);
  const voters = running.filter(({ isWorker }) => !isWorker);
  const deciding = voters.length > 0 ? voters : running;
  const withoutForwarder = names(deciding.filter(({ addsToken }) => !addsToken));
  const areApart = withoutForwarder.length > 0;
  // A tie goes against the wanted token, so that one host begins no switch.
  const common = mostCommon(
    deciding.map(({ requires }) => requires ?? null),
    (a, b) => Number(a === wanted) - Number(b === wanted),
  );
  // An earlier run was interrupted while all daemons changed at once: hosts that had changed no longer have the old
  // token.
  const isHalfway = areApart && voters.some(({ requires }) => requires === wanted);
  const hasBegun = wanted === common || isHalfway;
  const waitsForAll = wanted !== null && !hasBegun && (areApart || (firstWaitsForAll && !common));
  const missing = waitsForAll ? names(hosts.filter(({ canHave }) => !canHave)) : [];
  const requiredOf = ({ requires, canHave }: TokenHolder): string | null => {
    if (missing.length === 0 && (hasBegun || !beginsNothing)) return wanted;
    // A worker that has changed ahead of the voters cannot return to a token that it no longer has.
    if (requires === wanted && common !== null) return wanted;
    // With forwarders, hosts with the old and the new token can still talk to each other after an interrupted switch.
    if (areApart || common === undefined) return common ?? null;
    if (requires !== undefined) return requires;
    return canHave ? wanted : common;
  };
  const required = new Map(hosts.map((host) => [host.name, requiredOf(host)]));
  const isChange = running.some(({ name, requires }) => requires !== required.get(name));
  const change = isChange ? (areApart ? "at once" : "waves") : "none";
  return { required, missing, change, withoutForwarder };
}

function names(hosts: readonly TokenHolder[]): string[] {
  return hosts.map(({ name }) => name).sort();
}
