/** Finds the paths, relays and monitors that carry no requests. Pure: `up`, preview and status all judge with this. */

import { type Facts } from "../../host/facts";
import { type Attempt, type ForwarderReport } from "../../host/facts/checks";
import { type FailedCheck } from "../state/recapWords";

export type CheckedFacts = Pick<Facts, "checks" | "paths">;
/** Has the facts of this stack's hosts, and undefined for one that could not be probed. */
export type CheckedHosts = ReadonlyMap<string, CheckedFacts | undefined>;

/** Something that has not carried a request for one host. */
export interface OpenCheck extends Attempt, Pick<FailedCheck, "kind" | "name" | "direction"> {
  readonly host: string;
  /** Hosts that can tell when it works. */
  readonly reporters: readonly string[];
}

type Reports = ReadonlyMap<string, ForwarderReport>;

const RELAY = "relay:";
const NOT_CONNECTED_YET = "not connected yet";
const MAX_REPORTERS = 3;

/** Returns the checks that are known to fail. */
export function failedChecks(seen: CheckedHosts): OpenCheck[] {
  return openChecks(seen).filter(({ state }) => state === "fails");
}

/** Returns the checks that fail, and those that have not been tried yet. */
export function openChecks(seen: CheckedHosts): OpenCheck[] {
  const reports = new Map(
    [...seen].flatMap(([host, facts]) => {
      const report = facts?.checks?.forwarder;
      return report && !("silent" in report) ? [[host, report] as const] : [];
    }),
  );
  const paths = new PathReports(reports);
  return [
    ...silentServices(seen),
    ...relayLinks(reports),
    ...paths.inbound(),
    ...paths.outbound(seen),
    ...monitors(seen),
  ];
}

function silentServices(seen: CheckedHosts): OpenCheck[] {
  return [...seen].flatMap(([host, facts]) => {
    const { forwarder = null, monitor = null } = facts?.checks ?? {};
    const services = {
      forwarder: forwarder && "silent" in forwarder ? forwarder.silent : null,
      Prometheus: monitor && "silent" in monitor ? monitor.silent : null,
      Alertmanager: monitor && "alertmanager" in monitor ? monitor.alertmanager : null,
    };
    return Object.entries(services).flatMap(([name, attempt]): OpenCheck[] =>
      attempt
        ? [{ kind: "service", name, host, direction: "to", reporters: [host], ...attempt }]
        : [],
    );
  });
}

function relayLinks(reports: Reports): OpenCheck[] {
  return [...reports].flatMap(([host, { relays }]) =>
    Object.entries(relays).flatMap(([name, reason]): OpenCheck[] => {
      if (reason === null) return [];
      const state = reason === NOT_CONNECTED_YET ? "untried" : "fails";
      return [{ kind: "relay", name, host, direction: "from", reporters: [host], state, reason }];
    }),
  );
}

function monitors(seen: CheckedHosts): OpenCheck[] {
  return [...seen].flatMap(([name, facts]) => {
    const monitor = facts?.checks?.monitor;
    if (!monitor || "silent" in monitor) return [];
    return monitor.problems.flatMap(({ peers, state, reason }) =>
      peers
        // An unreachable host is reported as such.
        .filter((host) => seen.get(host) !== undefined)
        .map((host): OpenCheck => {
          return { kind: "monitor", name, host, direction: "to", reporters: [name], state, reason };
        }),
    );
  });
}

/** The path to one node, with the hosts that have not got a request through. */
interface Doubted {
  readonly peer: string;
  readonly path: string;
  readonly attempts: Map<string, Attempt>;
}

const keyOf = (peer: string, path: string): string => `${peer} ${path}`;

/** Combines the forwarders' reports: a path to a node works if any other host has used it. */
class PathReports {
  private readonly doubted = new Map<string, Doubted>();
  private readonly working = new Set<Doubted>();

  constructor(private readonly reports: Reports) {
    for (const [reporter, { problems }] of reports)
      for (const { path, peers, state, reason } of problems)
        for (const peer of peers) {
          const key = keyOf(peer, path);
          const one = this.doubted.get(key) ?? { peer, path, attempts: new Map<string, Attempt>() };
          this.doubted.set(key, one);
          one.attempts.set(reporter, { state, reason });
        }
    const all = [...reports];
    for (const one of this.doubted.values())
      if (all.some(([host, report]) => hasReached(host, report, one))) this.working.add(one);
  }

  /** Returns the paths on which nobody reaches a host. */
  inbound(): OpenCheck[] {
    return [...this.doubted.values()].flatMap((one): OpenCheck[] => {
      const { peer: host, path } = one;
      if (this.working.has(one) || !this.reports.has(host) || this.lacksRelay(host, path))
        return [];
      const attempts = [...one.attempts].filter(([reporter]) => this.canUse(reporter, path));
      const [, attempt] = attempts.find(([, { state }]) => state === "fails") ?? attempts[0] ?? [];
      if (attempt === undefined) return [];
      const reporters = attempts.slice(0, MAX_REPORTERS).map(([reporter]) => reporter);
      return [{ ...kindAndName(path), host, direction: "to", reporters, ...attempt }];
    });
  }

  /** Returns the paths on which a host reaches nobody, although the other end is in order. */
  outbound(seen: CheckedHosts): OpenCheck[] {
    return [...this.reports].flatMap(([host, { problems, working }]) => {
      const isInOrder = (peer: string, path: string): boolean => {
        if (seen.has(peer)) return this.works(peer, path);
        // A voter of another stack. One with a folder is self-managed, and may lack this path.
        const other = seen.get(host)?.paths?.watched[peer];
        return other !== undefined && other.up.length > 0 && other.folder === undefined;
      };
      const found = new Map<string, OpenCheck>();
      for (const { path, peers, state, reason } of problems) {
        if (working[path] || path.startsWith(RELAY) || !this.canUse(host, path)) continue;
        if (!this.works(host, path) || !peers.some((peer) => isInOrder(peer, path))) continue;
        if (found.get(path)?.state === "fails") continue;
        const reporters = [host];
        found.set(path, {
          ...kindAndName(path),
          host,
          direction: "from",
          reporters,
          state,
          reason,
        });
      }
      return [...found.values()];
    });
  }

  private works(peer: string, path: string): boolean {
    const one = this.doubted.get(keyOf(peer, path));
    return one === undefined || this.working.has(one);
  }

  /**
   * Returns whether a host can use a path at all. Firewalls may drop direct requests from one without a public address.
   */
  private canUse(host: string, path: string): boolean {
    if (path === "direct") return this.reports.get(host)?.hasAddress === true;
    return !this.lacksRelay(host, path);
  }

  /** Returns whether a host is not connected to the path's relay. That is reported once, not for every path over it. */
  private lacksRelay(host: string, path: string): boolean {
    if (!path.startsWith(RELAY)) return false;
    return this.reports.get(host)?.relays[path.slice(RELAY.length)] !== null;
  }
}

/**
 * Returns whether a host has reached the peer. Reports list only problems, so a checked node that is not listed was
 * reached.
 */
function hasReached(host: string, report: ForwarderReport, one: Doubted): boolean {
  const { peer, path, attempts } = one;
  if (host === peer || attempts.has(host) || !report.working[path]) return false;
  return report.peers === null || report.peers.includes(peer);
}

function kindAndName(path: string): Pick<OpenCheck, "kind" | "name"> {
  return path.startsWith(RELAY)
    ? { kind: "relay", name: path.slice(RELAY.length) }
    : { kind: "path", name: path };
}
