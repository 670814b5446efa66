/** The file before any rule has checked it. The raw type is only used in this file. */

import * as z from "zod";
import { type DeclaredVoter, type CheckedInventory, type Host, toHost } from "./checkedInventory";
import { isHostAddress } from "./fields";
import { type Path, quote, type Report } from "./finding";
import { isMapping } from "./mapping";
import { misplacedHostReports } from "./misplacedHosts";
import {
  DISCOVERY_SCHEMA,
  FLEET_SCHEMA,
  FOREIGN_FLEET_KEYS,
  FOREIGN_HOST_KEYS,
  HOST_SCHEMA,
  type HostEntryKey,
  type HostValues,
  STRICT_KEYS,
  PATH_KINDS,
  VOTER_SCHEMA,
} from "./schema";
import { type FindNear, findNearIn, suggestFrom } from "./suggestions";
import { unknownHostKeyReports, unknownKeyReports } from "./unknownKeys";

type UnvalidatedMapping = Record<string, unknown>;

/** A host with its texts in the file, for rules about notation. */
export interface ReadHost extends Host {
  /** Texts of the file by key, where the value is a scalar. */
  readonly written: ReadonlyMap<string, string>;
}

export interface ReadFleet extends Omit<CheckedInventory, "hosts" | "refused"> {
  readonly hosts: ReadonlyMap<string, ReadHost>;
  /** Other sections of the file that name hosts. */
  readonly references: readonly Reference[];
}

export interface Reference {
  readonly path: Path;
  readonly node: string;
  /** True if a reference to a host that is not deployed has no effect. */
  readonly wantsActive: boolean;
}

interface Read {
  readonly fleet: ReadFleet | undefined;
  readonly reports: readonly Report[];
}

const HOST_KEYS: ReadonlySet<string> = new Set([...Object.keys(HOST_SCHEMA), ...FOREIGN_HOST_KEYS]);
const FLEET_KEYS: ReadonlySet<string> = new Set([
  ...Object.keys(FLEET_SCHEMA),
  ...FOREIGN_FLEET_KEYS,
]);

/**
 * Converts the file to typed values and reports values of a wrong type. The valid values of an invalid host are kept
 * for other rules.
 * @param hasIdentities an invalid `p2p_key_generation` is then an error, because the default may be a revoked key
 */
export function readUnvalidated(root: unknown, hasIdentities = false): Read {
  if (!isMapping(root)) {
    const what = Array.isArray(root) ? "a list" : root === null ? "empty" : "a single value";
    return fail("not-a-mapping", [], `the file is ${what}, not a mapping with \`hosts\``);
  }
  const hosts = root["hosts"];
  if (!isMapping(hosts) || Object.keys(hosts).length === 0) {
    const near = Object.keys(root).find((key) => key.toLowerCase() === "hosts" || key === "host");
    if (Array.isArray(hosts) && hosts.length > 0) return hostsAsList(hosts);
    const what = !("hosts" in root) ? "there is no `hosts`" : "`hosts` lists no host";
    // YAML reads a no-break space as text, so hosts that are indented with it are keys of the top level.
    const pasted = Object.keys(root).find((key) => /^(?! )\p{Zs}/u.test(key));
    const hint =
      near !== undefined && near !== "hosts"
        ? `Did you mean "hosts" instead of ${quote(near)}?`
        : pasted && `the key ${quote(pasted)} is indented with special spaces; use ordinary ones`;
    return fail("no-hosts", "hosts" in root ? ["hosts"] : [], what, hint);
  }
  const reports: Report[] = unknownKeyReports(root, [], FLEET_KEYS, findNearIn(FLEET_KEYS));
  const read = new Map<string, ReadHost>();
  const findNearKey = findNearIn(HOST_KEYS);
  for (const [name, body] of Object.entries(hosts)) {
    reports.push(...nameReports(name));
    if (isMapping(body)) read.set(name, readHost(name, body, reports, findNearKey, hasIdentities));
    else {
      const what = body === null ? "nothing" : Array.isArray(body) ? "a list" : quote(body);
      reports.push({
        code: "host-not-a-mapping",
        path: ["hosts", name],
        atKey: true,
        message: `expected a mapping of keys, got ${what}`,
        ...(typeof body === "string" && /^\w+:\S/.test(body)
          ? { hint: "write a space after the colon" }
          : {}),
      });
    }
  }
  const discovery = readDiscovery(root["p2p_discovery"], reports);
  const names = Object.keys(hosts);
  const fleet: ReadFleet = {
    hosts: read,
    names,
    suggestName: suggestFrom(names),
    voters: readVoters(root["p2p_voters"], reports),
    ...discovery,
    eloCoordinator: textAt(root, "elo_sync", "coordinator"),
    preferredLeader: textAt(root, "preferred_leader"),
    undoFailover: textAt(root, "undo_failover"),
    references: readReferences(root),
  };
  const misplaced = misplacedHostReports(root, hosts);
  const places = new Set(misplaced.map(({ path }) => path.join("\n")));
  const others = reports.filter(
    ({ code, path }) => code !== "unknown-key" || !places.has(path.join("\n")),
  );
  return { fleet, reports: [...others, ...misplaced] };
}

/**
 * Reports hosts that are written as a list with the name as one of the keys, as Ansible's API, Docker and spreadsheets
 * do.
 */
function hostsAsList(hosts: readonly unknown[]): Read {
  const first = isMapping(hosts[0]) ? hosts[0] : {};
  const key = ["name", "host", "hostname", "id"].find((each) => typeof first[each] === "string");
  const name = quote(key === undefined ? hosts[0] : first[key]).slice(0, 60);
  const hint =
    key === undefined
      ? "write each host's name as a key, and its keys below it: `gpu-1:` in place of `- gpu-1`"
      : `write each name as a key, without the dash: ${name.slice(1, -1)}: in place of - ${key}: ${name.slice(1, -1)}`;
  return fail("no-hosts", ["hosts"], "`hosts` is a list where a mapping of names belongs", hint);
}

function fail(
  code: "not-a-mapping" | "no-hosts",
  path: Path,
  message: string,
  hint?: string,
): Read {
  return { fleet: undefined, reports: [{ code, path, message, ...(hint ? { hint } : {}) }] };
}

function nameReports(name: string): Report[] {
  if (/^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/.test(name)) return [];
  return [
    {
      code: "host-name",
      path: ["hosts", name],
      atKey: true,
      message: `${quote(name)} cannot be a node id: expected 1 to 63 letters, digits, ".", "_" or "-", with a letter or digit at both ends`,
    },
  ];
}

/** Returns whether a key has a value. null and "" mean the same as an absent key; real files have all three. */
function present(value: unknown): boolean {
  return value !== undefined && value !== null && value !== "";
}

function readHost(
  name: string,
  body: UnvalidatedMapping,
  reports: Report[],
  findNearKey: FindNear,
  hasIdentities: boolean,
): ReadHost {
  const path = ["hosts", name];
  const values: Record<string, unknown> = {};
  const written = new Map<string, string>();
  for (const [key, value] of Object.entries(body)) {
    if (!present(value)) continue;
    if (typeof value === "string") written.set(key, value);
    if (!Object.hasOwn(HOST_SCHEMA, key)) continue;
    const result = HOST_SCHEMA[key as HostEntryKey].safeParse(value);
    const isLater = !STRICT_KEYS.has(key);
    if (result.success) values[key] = result.data;
    else if (isLater && mayIgnore(key, value, hasIdentities)) {
      reports.push(...issueReports(result.error, [...path, key]).map(ignored));
      if (key === "p2p_env" && isMapping(value)) values[key] = withoutInvalid(value, result.error);
    } else if (isLater || !isPlaceholder(key, value)) {
      const hint = key === "ssh_host" ? addressAdvice(value) : undefined;
      for (const report of issueReports(result.error, [...path, key]))
        reports.push(hint === undefined ? report : { ...report, hint });
    }
  }
  reports.push(...unknownHostKeyReports(name, body, values as HostValues, HOST_KEYS, findNearKey));
  return { ...toHost(name, values as HostValues), written };
}

/** Returns false if the default would admit a revoked key, or install a host that a misspelt `false` is to spare. */
function mayIgnore(key: string, value: unknown, hasIdentities: boolean): boolean {
  if (key === "p2p_key_generation") return !hasIdentities;
  return key !== "p2p_managed" || typeof value !== "string" || !/^f[alse]{3,5}$/i.test(value);
}

function ignored(report: Report): Report {
  const hint = "correct it, or rename the key if it is your own";
  return { ...report, code: "value-ignored", message: `${report.message}; it is ignored`, hint };
}

/** Drops the invalid variables, so that one wrong variable does not take the others from the daemon. */
function withoutInvalid(variables: UnvalidatedMapping, { issues }: z.ZodError): UnvalidatedMapping {
  const invalid = new Set(issues.map(({ path }) => path[0]));
  return Object.fromEntries(Object.entries(variables).filter(([name]) => !invalid.has(name)));
}

/** Returns advice on what to write instead of `root@host:2222`, `[2001:db8::1]` or `ssh://host`. */
function addressAdvice(value: unknown): string | undefined {
  const parts = /^(?:ssh:\/\/)?(?:([^@\s]+)@)?(?:\[([^\]]+)\]|([^:\s/]+))(?::(\d+))?\/?$/.exec(
    typeof value === "string" ? value.trim().slice(0, 300) : "",
  );
  const [, user, address6, name, port] = parts ?? [];
  const host = address6 ?? name ?? "";
  if (!isHostAddress(host)) return undefined;
  const keys = [
    `ssh_host: ${host}`,
    ...(user === undefined ? [] : [`ssh_user: ${quote(user).slice(1, -1)}`]),
    ...(port === undefined ? [] : [`ssh_port: ${port}`]),
  ];
  return `write ${keys.join(", ")}`;
}

/** Placeholders from templates: `<public-ip>`, also inside a path or URL, `your-host`, `100.x.x.x`, `TODO`. */
const PLACEHOLDER =
  /<[^<>\s]*>|^<[^<>]*>$|^(.*[@/])?your[-_ ]|^(changeme|todo|tbd|fixme|xxx+)$|^(?=.*x)(\d{1,3}|x{1,3})(\.(\d{1,3}|x{1,3})){3}$/i;

/** Keys with free text, in which such words are not placeholders. */
const PROSE_KEYS: ReadonlySet<string> = new Set(["note", "gpu"]);

export function isPlaceholder(key: string, value: unknown): value is string {
  return (
    typeof value === "string" &&
    value.length <= 200 &&
    !PROSE_KEYS.has(key) &&
    PLACEHOLDER.test(value.trim())
  );
}

function issueReports(error: z.ZodError, path: Path): Report[] {
  return error.issues.map((issue) => ({
    code: "invalid-value",
    path: [...path, ...(issue.path as (string | number)[])],
    message: issue.message,
  }));
}

/** Reads `p2p_voters`. Null and empty entries are ignored; the others keep their positions in the file. */
function readVoters(value: unknown, reports: Report[]): readonly DeclaredVoter[] | undefined {
  if (!present(value)) return undefined;
  if (!Array.isArray(value)) {
    reports.push({
      code: "invalid-value",
      path: ["p2p_voters"],
      message: "expected a list of host names",
    });
    return [];
  }
  return (value as unknown[]).flatMap((entry, index) => {
    if (!present(entry)) return [];
    const result = VOTER_SCHEMA.safeParse(entry);
    if (result.success) return [{ node: result.data, index }];
    reports.push(...issueReports(result.error, ["p2p_voters", index]));
    return [];
  });
}

function readDiscovery(value: unknown, reports: Report[]) {
  const defaults = { methods: PATH_KINDS, cloudflareEndpoint: null };
  if (!present(value)) return defaults;
  const path = ["p2p_discovery"];
  if (!isMapping(value)) {
    reports.push({ code: "invalid-value", path, message: "expected a mapping" });
    return defaults;
  }
  const known = new Set(Object.keys(DISCOVERY_SCHEMA));
  for (const report of unknownKeyReports(value, path, known, findNearIn(known)))
    reports.push(report);
  const read = <K extends keyof typeof DISCOVERY_SCHEMA>(key: K) => {
    if (!present(value[key])) return undefined;
    const result = DISCOVERY_SCHEMA[key].safeParse(value[key]);
    if (!result.success) {
      const issues = result.error.issues.map((issue) =>
        issue.code === "invalid_type" ? { ...issue, message: "expected a list of paths" } : issue,
      );
      reports.push(...issueReports(new z.ZodError(issues), [...path, key]));
    }
    return result.data;
  };
  const methods = read("methods") as (typeof PATH_KINDS)[number][] | undefined;
  return {
    methods: methods && methods.length > 0 ? [...new Set(methods)] : PATH_KINDS,
    statesMethods: Boolean(methods?.length),
    cloudflareEndpoint: (read("cloudflare_endpoint") as string | undefined) ?? null,
  };
}

function textAt(root: UnvalidatedMapping, ...path: string[]): string | undefined {
  const value = path.reduce<unknown>((at, key) => (isMapping(at) ? at[key] : undefined), root);
  return typeof value === "string" && value !== "" ? value : undefined;
}

/**
 * Lists of host names whose entries should exist. `wantsActive` if an entry has no effect unless its host is deployed.
 */
const REFERENCE_LISTS = [
  { section: "sync_routing", key: "priority_hosts", wantsActive: true },
  { section: "sync_routing", key: "excluded_hosts", wantsActive: false },
  { section: "auto_sync", key: "exclude_hosts", wantsActive: false },
  { section: "consolidation", key: "excluded_nodes", wantsActive: false },
  { section: "sync_routing", key: "allowed_external_storage", field: "host", wantsActive: false },
] as const;

function readReferences(root: UnvalidatedMapping): Reference[] {
  const references: Reference[] = [];
  for (const list of REFERENCE_LISTS) {
    const section = root[list.section];
    const entries = isMapping(section) ? section[list.key] : undefined;
    if (!Array.isArray(entries)) continue;
    for (const [index, entry] of (entries as unknown[]).entries()) {
      const path = [list.section, list.key, index, ...("field" in list ? [list.field] : [])];
      const node = "field" in list ? (isMapping(entry) ? entry[list.field] : undefined) : entry;
      // Glob patterns such as `vast-*` are allowed by some readers; they name no single host.
      if (typeof node === "string" && node !== "" && !node.includes("*"))
        references.push({ path, node, wantsActive: list.wantsActive });
    }
  }
  const coordinator = textAt(root, "elo_sync", "coordinator");
  if (coordinator !== undefined)
    references.push({ path: ["elo_sync", "coordinator"], node: coordinator, wantsActive: true });
  return references;
}
