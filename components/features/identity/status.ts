/** Identities in `fleet status`: who lacks a certificate, whose list is old, and what was refused. Pure. */

import { plural } from "../../fleet/common/amounts";
import { type IdentityFact } from "../../host/facts/identity";
import { hostList } from "../../shared/hostList";
import { isReady, type SeenForwarders } from "./members";

export interface Straggler {
  readonly node: string;
  readonly why: string;
}

/** Requests that `host` refused because of the sender's role. */
export type CertificateRefusal = IdentityFact["refusals"][number] & { readonly host: string };

export interface IdentityStatus {
  /** `both` while a forwarder of an earlier release still accepts the shared secret. */
  readonly mode: "both" | "required";
  /** Nodes that cannot use mutual TLS, sorted. */
  readonly stragglers: readonly Straggler[];
  /** Hosts whose list of nodes is older than a voter's, sorted: they may still serve a retired node. */
  readonly outdated: readonly string[];
  /** The refused requests, the most frequent first. */
  readonly refusals: readonly CertificateRefusal[];
}

/**
 * @param voters hosts whose list counts as the newest
 * @returns undefined if no forwarder has an identity
 */
export function identityStatus(
  seen: SeenForwarders,
  voters: readonly string[],
): IdentityStatus | undefined {
  const reports = [...seen].flatMap(([host, facts]) =>
    facts?.paths?.identity ? [{ host, ...facts.paths.identity }] : [],
  );
  if (reports.length === 0) return undefined;
  const newest = Math.max(
    ...reports.map(({ host, serial }) => (voters.includes(host) ? (serial ?? 0) : 0)),
  );
  const answered = [...seen.values()].filter((facts) => isReady(facts) !== undefined);
  const isRequired = answered.every((facts) => facts?.paths?.identity?.mode === "required");
  return {
    mode: isRequired ? "required" : "both",
    stragglers: stragglersOf(seen),
    outdated: reports.flatMap(({ host, serial }) => ((serial ?? 0) < newest ? [host] : [])).sort(),
    refusals: reports
      .flatMap(({ host, refusals }) => refusals.map((refusal) => ({ host, ...refusal })))
      .sort((a, b) => b.count - a.count),
  };
}

function stragglersOf(seen: SeenForwarders): Straggler[] {
  return [...seen]
    .filter(([, facts]) => isReady(facts) === false)
    .map(([node, facts]) => ({
      node,
      why: facts?.paths?.identity?.problem ?? "it has no certificate",
    }))
    .sort((a, b) => (a.node < b.node ? -1 : 1));
}

/** This many findings of each kind are shown; `--json` has all. */
const SHOWN = 6;

/** A guest's daemon asks for work like any other, so these refusals are no sign of a compromise. */
const isGuestsClaim = ({ role, path }: CertificateRefusal): boolean =>
  role === "guest" && /^\/work(_queue)?\/(peer_)?claim(_[a-z]+)?$/.test(path);

/** A worker that has claimed a tournament from the queue sends its matches to its peers. */
const isWorkersMatch = ({ role, method, path }: CertificateRefusal): boolean =>
  role === "worker" && method === "POST" && path === "/tournament/match";

/** Returns a summary, then a line for each finding. */
export function describeIdentity(status: IdentityStatus, shown = SHOWN): string[] {
  const { mode, stragglers, outdated, refusals } = status;
  const sendersOf = (fits: typeof isGuestsClaim): string[] =>
    [...new Set(refusals.filter(fits).map(({ node }) => node))].sort();
  const [guests, organizers] = [sendersOf(isGuestsClaim), sendersOf(isWorkersMatch)];
  const some = (lines: readonly string[]): readonly string[] =>
    lines.length <= shown ? lines : [...lines.slice(0, shown), `and ${lines.length - shown} more`];
  return [
    mode === "required"
      ? "nodes have to show their certificates"
      : `certificates are optional${stragglers.length === 0 ? ", and no node is known to lack one" : ""}`,
    ...some(stragglers.map(({ node, why }) => `${node} uses no certificate: ${why}`)),
    ...(outdated.length > 0
      ? [`the list of nodes is out of date on ${hostList(outdated, shown)}`]
      : []),
    ...(guests.length > 0
      ? [`guests get no work until you adopt them: ${hostList(guests, shown)}`]
      : []),
    ...some(
      refusals
        .filter((refusal) => !isGuestsClaim(refusal) && !isWorkersMatch(refusal))
        .map(
          ({ host, node, role, method, path, count: times }) =>
            `${host} refused ${method} ${path} from ${node} (${role}), ${plural(times, "time")}`,
        ),
    ),
    ...(organizers.length > 0
      ? [
          `tournament matches from ${hostList(organizers, shown)} were not played, because workers may not start jobs on other nodes; this is expected`,
        ]
      : []),
  ].map((line) => line.replace(/\s+/g, " "));
}
