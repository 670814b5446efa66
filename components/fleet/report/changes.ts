/** Describes what a run changes on a host, in the user's terms. Pure. */

import { type Drift } from "../../host/drift";
import { SERVICE_RESTART } from "../../host/restart";

export interface HostChange {
  /** Differences that the probe found, but for those of secret files. */
  readonly drift: readonly Drift[];
  readonly hasSecrets: boolean;
  /** `first`: no release of ours was there; `takeover`: another manager ran the daemon; `removal`: the host leaves. */
  readonly scope: "first" | "takeover" | "removal" | "update";
  /** The name that the machine was installed under. @default its own */
  readonly formerName?: string | undefined;
  /** The commit, if it is a new one. */
  readonly commit: string | null;
  readonly hasPackages: boolean;
  /** What happens to the daemon; null if it keeps running. */
  readonly daemon: "start" | "restart" | null;
}

/** Each verb has one form for a preview, and one for after `up`. */
const VERBS = {
  first: ["install", "installed"],
  takeover: ["take over", "taken over"],
  removal: ["remove", "removed"],
  rename: ["rename", "renamed"],
  update: ["update", "updated"],
  repair: ["repair", "repaired"],
  check: ["check", "checked"],
  start: ["start", "started"],
  restart: ["restart", "restarted"],
} as const;

const SETTINGS = "settings";
const PACKAGES = "packages";
/** This drift names files of the checkout that differ from those that the daemon last started on. */
const SOURCES = "sources and their imports";

/** Says which part of a host a difference belongs to. The first match counts. */
const PARTS: readonly (readonly [RegExp, string])[] = [
  [/^p2p:services|service-runner/, "services"],
  [/^p2p-fleet version/, "version record"],
  [/\/no-providers\//, "providers' commands"],
  [/^firewall/, "firewall"],
  [/distributed_hosts\.yaml|\/paths\/nodes\.json|\/monitoring\/nodes\.json/, "node list"],
  [/^(python3|interpreter|import |venv|root's venv)/, PACKAGES],
  [/^tailnet|tailscale/, "tailnet"],
  [/cloudflared/, "tunnel"],
  [/^service relay-|ringrift-p2p\/relay\/|nats|redis|rabbitmq/, "relay"],
  [/copier|\/paths\/copies\.json/, "copies"],
  [/forwarder|ringrift-p2p\/paths\//, "forwarder"],
  [/ringrift-p2p\/monitoring\/|exporter|prometheus|alertmanager/, "monitoring"],
  [/watchdog/, "watchdog"],
  [/^observer$|ringrift-p2p\/observer\//, "observer"],
  [/transfer|rsync/, "transfers"],
  [/^ssh host keys/, "SSH host keys"],
  [/^(service file|start at boot)|ringrift-p2p\.service/, "service"],
  [/^release$|node\.conf/, SETTINGS],
];
/** Matches the drift which says that the daemon or its commit changes. That is reported by itself. */
const DAEMON = new RegExp(
  `^(${SERVICE_RESTART}|service|process|switch|source|${SOURCES}|port|/health.*|/status.*)$`,
);
/** Matches the drift that moves the user's own data, which is named in every scope. */
const MOVE = / \((\d+ files?) to move\)$/;
/**
 * Matches the drift that is damage. `edited: DIGEST` is none: a file without a record of its origin gets it whenever
 * its contents differ.
 */
const DAMAGE = /edited(?!:)|changed|overrides|^(crashed|failed|stopped|restarting|not )/;

/** Returns a text such as `new commit 1a2b3c4; firewall updated; restarted`. */
export function summarizeChange(change: HostChange, tense: "planned" | "done"): string {
  const verb = (name: keyof typeof VERBS): string => VERBS[name][tense === "planned" ? 0 : 1];
  const moves = change.drift.flatMap(({ what }) => {
    const [, files] = MOVE.exec(what) ?? [];
    if (files === undefined) return [];
    return `${tense === "planned" ? `move ${files}` : `${files} moved`} out of ai-service/ai-service`;
  });
  if (change.scope !== "update") return [verb(change.scope), ...moves].join("; ");
  const { updated, repaired } = partsOf(change);
  const clause = (name: "update" | "repair" | "check", parts: readonly string[]): string[] => {
    if (parts.length === 0) return [];
    return [tense === "planned" ? `${verb(name)} ${and(parts)}` : `${and(parts)} ${verb(name)}`];
  };
  const hasOtherSources =
    change.commit === null && change.drift.some(({ what }) => what === SOURCES);
  const clauses = [
    ...(change.formerName === undefined ? [] : [`${verb("rename")} from ${change.formerName}`]),
    ...(change.commit === null ? [] : [`new commit ${change.commit.slice(0, 7)}`]),
    ...clause("update", updated),
    ...clause("repair", repaired),
    ...clause("check", hasOtherSources ? ["sources"] : []),
    ...moves,
    ...(change.daemon === null ? [] : [verb(change.daemon)]),
  ];
  return clauses.join("; ") || verb("update");
}

function partsOf({ drift, commit, hasPackages, hasSecrets }: HostChange) {
  const updated = new Set([...(hasPackages ? [PACKAGES] : []), ...(hasSecrets ? ["secrets"] : [])]);
  const repaired = new Set<string>();
  for (const { what, is } of drift.filter(
    (item) => !DAEMON.test(item.what) && !MOVE.test(item.what),
  )) {
    const [, part = "other files"] = PARTS.find(([pattern]) => pattern.test(what)) ?? [];
    if (DAMAGE.test(is)) repaired.add(part);
    // A new commit is always a new release.
    else if (what !== "release" || commit === null) updated.add(part);
  }
  // A new service file also differs from the one on the host.
  return { updated: [...updated], repaired: [...repaired].filter((part) => !updated.has(part)) };
}

function and(parts: readonly string[]): string {
  const sorted = [...parts].sort();
  const last = sorted.pop() ?? "";
  return sorted.length === 0 ? last : `${sorted.join(", ")} and ${last}`;
}
