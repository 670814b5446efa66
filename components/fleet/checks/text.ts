/** Describes failed checks in words, with the cause where the error shows it. Pure. */

import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { type Cause, type FailedCheck } from "../state/recapWords";
import { type OpenCheck } from "./judge";

export type { Cause, FailedCheck };

const CAUSES: readonly (readonly [Cause, RegExp])[] = [
  ["certificate refused", /certificate/i],
  [
    "login refused",
    /authoriz|authenticat|WRONGPASS|NOAUTH|NOPERM|ACCESS.REFUSED|password|refused it|(answered|status) 40[13]/i,
  ],
  ["name not resolved", /does not resolve|no such host/i],
  ["refused", /connection refused/i],
  // A monitor gets 502 from its own forwarder if no path leads to the node.
  ["no route", /no route|unreachable|status 502/i],
  ["timed out", /within [\d.]+ s|timed out|timeout|deadline exceeded|nothing was heard/i],
];

export const REMEDY_BY_CAUSE: Readonly<Record<Cause, string>> = {
  filtered: "open the forwarder's port at the provider, or give the host nat_blocked: true",
  "timed out":
    "look for an outage, a firewall, or a Tailscale that blocks incoming connections; behind NAT, a relay has to be open",
  refused: "check that the service runs there, and its port mapping",
  "login refused": "run up for a host that has missed a new secret, or correct p2p:relayUrl",
  "certificate refused": "check the host's clock, and p2p:paths.caFile",
  "name not resolved": "check DNS on the host",
  "no route": "check the host's network, and the tailnet's policy",
  "not tried": "ask again in a minute",
  failed: "look up the error in docs/troubleshoot/network.md",
};

/** Forwarders of every release report a connection's timeout with these words, so they are part of the format. */
const NO_CONNECTION = "no connection within";

export function causeOf(check: Pick<OpenCheck, "kind" | "name" | "state" | "reason">): Cause {
  const { kind, name, state, reason } = check;
  // Both hosts answer over SSH, so something drops the packets.
  if (kind === "path" && name === "direct" && reason.startsWith(NO_CONNECTION)) return "filtered";
  const [cause] = CAUSES.find(([, pattern]) => pattern.test(reason)) ?? [];
  return cause ?? (state === "untried" ? "not tried" : "failed");
}

export function groupChecks(checks: readonly OpenCheck[]): FailedCheck[] {
  const keyOf = (check: OpenCheck): string =>
    [check.kind, check.name, check.direction, causeOf(check)].join(" ");
  const order = (check: OpenCheck): string => `${keyOf(check)} ${check.host}`;
  const sorted = checks.toSorted((a, b) => (order(a) < order(b) ? -1 : 1));
  return groupBy(sorted, keyOf, ([first], members) => {
    const { kind, name, direction, reason } = first;
    const hosts = members.map(({ host }) => host);
    return { kind, name, direction, cause: causeOf(first), reason, hosts };
  });
}

/** Separates the failures at these hosts, and those of the relays and monitors that they run, from the others. */
export function splitChecks(checks: readonly FailedCheck[], names: readonly string[]) {
  const isRunThere = ({ kind, name }: FailedCheck): boolean =>
    (kind === "relay" || kind === "monitor") && names.includes(name);
  const part = (isAbout: boolean): FailedCheck[] =>
    checks.flatMap((check) => {
      const hosts = check.hosts.filter(
        (host) => (isRunThere(check) || names.includes(host)) === isAbout,
      );
      return hosts.length === 0 ? [] : { ...check, hosts };
    });
  return { about: part(true), others: part(false) };
}

/** Returns a text such as `relay h1 from c2, c3: refused (connection refused)`. */
export function describeCheck(check: FailedCheck, shownHosts = 12): string {
  const { kind, direction, cause, reason, hosts } = check;
  const place = `${kind === "service" ? "on" : direction} ${hostList(hosts, shownHosts)}`;
  return `${titleOf(check)} ${place}: ${cause}${reason === "" ? "" : ` (${reason})`}`;
}

/** Returns the reason for a yellow light, or undefined if nothing has failed. */
export function summarizeChecks(checks: readonly FailedCheck[]): string | undefined {
  const titles = [...new Set(checks.map(titleOf))];
  return titles.length === 0 ? undefined : `not working: ${hostList(titles, 4)}`;
}

/** Returns what `up` is waiting for, for its progress line. */
export function waitsOf(open: readonly OpenCheck[]): { what: string; hosts: string[] }[] {
  return groupBy(open, titleOf, ([first], members) => ({
    what: titleOf(first),
    hosts: [...new Set(members.map(({ host }) => host))],
  }));
}

function titleOf({ kind, name }: Pick<OpenCheck, "kind" | "name">): string {
  return kind === "service" ? name : `${kind} ${name}`;
}
