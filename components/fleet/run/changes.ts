/** Describes what a run changes on a host, in the user's terms. Pure. */

import { type DriftKind, type DriftSubject } from "../../host/drift";

export interface HostChange {
  /** Differences that the probe found, but for those of secret files. */
  readonly drift: readonly DriftSubject[];
  readonly hasSecrets: boolean;
  /** `first`: no release of ours was there; `takeover`: another manager ran the daemon; `removal`: the host leaves. */
  readonly scope: "first" | "takeover" | "removal" | "update";
  /** The name that the machine was installed under. @default its own */
  readonly formerName?: string | undefined;
  /** The commit, if it is a new one. */
  readonly commit: string | null;
  /** True if that is an earlier commit. @default false */
  readonly goesBack?: boolean | undefined;
  readonly hasPackages: boolean;
  /** What happens to the daemon; null if it keeps running. */
  readonly daemon: "start" | "restart" | null;
}

/** Each verb has one form for a preview, and one for after `up`. */
const VERBS = {
  first: ["install", "installed"],
  takeover: ["take over", "taken over"],
  removal: ["remove", "removed"],
  back: ["goes back to", "went back to"],
  rename: ["rename", "renamed"],
  update: ["update", "updated"],
  repair: ["repair", "repaired"],
  check: ["check", "checked"],
  start: ["start", "started"],
  restart: ["restart", "restarted"],
} as const;

const PACKAGES = "packages";

/** Names the part of a host that drift of these kinds belongs to. Null marks what has a clause of its own. */
const PART_OF_KIND: Partial<Record<DriftKind, string | null>> = {
  commit: null,
  sources: null,
  daemon: null,
  restart: null,
  venv: null,
  "misplaced-data": null,
  python: PACKAGES,
  release: "settings",
  "daemon-service": "service",
  "team-service": "services",
  firewall: "firewall",
  tailnet: "tailnet",
  transfers: "transfers",
  "host-keys": "SSH host keys",
  version: "version record",
  owner: "owner record",
};

/** Names the part for a file's path, or a program's or service's name. The first match counts. */
const PART_OF_NAME: readonly (readonly [RegExp, string])[] = [
  [/^logs$/, "logs"],
  [/service-runner/, "services"],
  [/\/no-providers\//, "providers' commands"],
  [/distributed_hosts\.yaml|\/paths\/nodes\.json|\/monitoring\/nodes\.json/, "node list"],
  [/tailscale/, "tailnet"],
  [/cloudflared/, "tunnel"],
  [/^relay-|ringrift-p2p\/relay\/|nats|redis|rabbitmq/, "relay"],
  [/copier|\/paths\/copies\.json/, "copies"],
  [/forwarder|ringrift-p2p\/paths\//, "forwarder"],
  [/ringrift-p2p\/monitoring\/|exporter|prometheus|alertmanager/, "monitoring"],
  [/watchdog/, "watchdog"],
  [/^observer$|ringrift-p2p\/observer\//, "observer"],
  [/transfer|rsync/, "transfers"],
  [/ringrift-p2p\.service/, "service"],
  [/node\.conf/, "settings"],
];

function partOf({ kind, name = "" }: DriftSubject): string | null {
  const part = kind === "carried" ? name : PART_OF_KIND[kind];
  if (part !== undefined) return part;
  return PART_OF_NAME.find(([pattern]) => pattern.test(name))?.[1] ?? "other files";
}

/** Returns a text such as `new commit 1a2b3c4; firewall updated; restarted`. */
export function summarizeChange(change: HostChange, tense: "planned" | "done"): string {
  const verb = (name: keyof typeof VERBS): string => VERBS[name][tense === "planned" ? 0 : 1];
  // The user's own data is named in every scope.
  const moves = change.drift.flatMap(({ files: count }) => {
    if (count === undefined) return [];
    const files = count === 1 ? "1 file" : `${count} files`;
    return `${tense === "planned" ? `move ${files}` : `${files} moved`} out of ai-service/ai-service`;
  });
  if (change.scope !== "update") return [verb(change.scope), ...moves].join("; ");
  const { updated, repaired } = partsOf(change);
  const clause = (name: "update" | "repair" | "check", parts: readonly string[]): string[] => {
    if (parts.length === 0) return [];
    return [tense === "planned" ? `${verb(name)} ${and(parts)}` : `${and(parts)} ${verb(name)}`];
  };
  const hasOtherSources =
    change.commit === null && change.drift.some(({ kind }) => kind === "sources");
  const commit = change.goesBack ? verb("back") : "new commit";
  const clauses = [
    ...(change.formerName === undefined ? [] : [`${verb("rename")} from ${change.formerName}`]),
    ...(change.commit === null ? [] : [`${commit} ${change.commit.slice(0, 7)}`]),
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
  for (const one of drift) {
    const part = partOf(one);
    if (part === null) continue;
    if (one.isDamage) repaired.add(part);
    // A new commit is always a new release.
    else if (one.kind !== "release" || commit === null) updated.add(part);
  }
  // A new service file also differs from the one on the host.
  return { updated: [...updated], repaired: [...repaired].filter((part) => !updated.has(part)) };
}

function and(parts: readonly string[]): string {
  // British English has no comma before "and".
  return new Intl.ListFormat("en-GB").format(parts.toSorted());
}
