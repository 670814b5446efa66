/** Finds the games and models of a host that no other host has. It only reads. */

import * as z from "zod";
import { selfManagedHosts } from "../../../hosts/plan/selfManaged";
import { type Connection, type FleetPlan } from "../../../hosts/plan/types";
import { type Connector } from "../../host/connector";
import { PYTHON } from "../../host/shell";
import { readSource } from "../../host/sources";
import { count, list, type Parsed, parseOutput, text } from "../../shared/untrusted";

/** Time limit for one scan of a host's folders. */
const SCAN_SECONDS = 120;
const MAX_PAGES = 100;

export interface DataHost {
  readonly name: string;
  readonly connection: Connection;
  /** Its ai-service folder; null: that of the release on the host. */
  readonly folder: string | null;
}

const fingerprintsAnswer = z.object({
  fingerprints: list(z.string().regex(/^[0-9a-f]{1,16}-[0-9a-f]{16}$/), 8000),
  drained: z.boolean().default(false),
});

const restAnswer = z.object({
  /** Numbers of files. */
  models: count,
  games: count,
  bytes: count,
  /** The files, models first and then the newest. Paths are relative to the ai-service folder. */
  files: list(z.object({ path: text(300), kind: z.enum(["model", "games"]), bytes: count }), 100),
  /** Files beyond the limit of a comparison, and folders that cannot be read. */
  notCompared: count,
});

/** One page of the files without a copy. */
const namesAnswer = z.object({ paths: list(text(400), 1000), isLast: z.boolean() });

interface Search {
  /** Hosts that were searched for copies. */
  readonly comparedWith: readonly string[];
  /** Hosts that could not be searched, and may have copies. */
  readonly notAsked: readonly string[];
}

type Plan = Pick<FleetPlan, "hosts" | "coordinator">;
/** The result of a search; `copied` has the fingerprints of the host's files that another host has. */
type Comparison = Parsed<Search & { readonly copied: readonly string[] }>;

export type UniqueData =
  | ({ readonly known: true } & z.infer<typeof restAnswer> & Search)
  | { readonly known: false; readonly reason: string };

/**
 * @param leaving hosts whose data is in question. Their copies do not count for each other, nor do those of drained hosts.
 * @returns a result for each of them; never rejects because of a host
 */
export function findUniqueData(
  leaving: readonly DataHost[],
  plan: Plan,
  connector: Connector,
): Promise<Map<string, UniqueData>> {
  return search(leaving, plan, connector, async (host, comparison): Promise<UniqueData> => {
    if (!comparison.ok) return { known: false, reason: comparison.error };
    const { copied, ...searched } = comparison.value;
    const rest = await ask(host, "describe", copied, restAnswer, connector);
    if (!rest.ok) return { known: false, reason: rest.error };
    return { known: true, ...rest.value, ...searched };
  });
}

/** Returns the paths of all files that only a leaving host has, relative to its ai-service folder. */
export function findUniquePaths(
  leaving: readonly DataHost[],
  plan: Plan,
  connector: Connector,
): Promise<Map<string, Parsed<string[]>>> {
  return search(leaving, plan, connector, async (host, comparison): Promise<Parsed<string[]>> => {
    if (!comparison.ok) return comparison;
    const paths: string[] = [];
    for (let page = 0; page < MAX_PAGES; page++) {
      const after = paths.at(-1) ?? "";
      const more = await ask(host, "name", comparison.value.copied, namesAnswer, connector, after);
      if (!more.ok) return more;
      paths.push(...more.value.paths);
      if (more.value.isLast) return { ok: true, value: paths };
    }
    return { ok: false, error: "there are too many" };
  });
}

async function search<T>(
  leaving: readonly DataHost[],
  plan: Plan,
  connector: Connector,
  conclude: (host: DataHost, comparison: Comparison) => Promise<T>,
): Promise<Map<string, T>> {
  const staying = [...plan.hosts.values()].flatMap((host): DataHost[] =>
    host.action === "deploy" && !host.selfManaged && !leaving.some(({ name }) => name === host.name)
      ? [{ name: host.name, connection: host.connection, folder: host.aiServicePath }]
      : [],
  );
  // The leader collects the data, so the others often need not be asked.
  const rounds = [true, false].map((isLeader) =>
    staying.filter(({ name }) => (name === plan.coordinator) === isLeader),
  );
  const closed = selfManagedHosts(plan).map(({ name }) => name);
  const results = await Promise.all(
    leaving.map(async (host) => {
      const comparison = await compare(host, rounds, closed, connector);
      return [host.name, await conclude(host, comparison)] as const;
    }),
  );
  return new Map(results);
}

/** @param closed hosts that may have copies, but that nothing logs in to */
async function compare(
  host: DataHost,
  rounds: readonly (readonly DataHost[])[],
  closed: readonly string[],
  connector: Connector,
): Promise<Comparison> {
  const own = await ask(host, "list", [], fingerprintsAnswer, connector);
  if (!own.ok) return own;
  const missing = new Set(own.value.fingerprints);
  const comparedWith: string[] = [];
  const notAsked: string[] = [];
  for (const round of rounds) {
    if (missing.size === 0) break;
    const wanted = [...missing];
    await Promise.all(
      round.map(async (other) => {
        const found = await ask(other, "find", wanted, fingerprintsAnswer, connector);
        if (!found.ok) notAsked.push(other.name);
        else if (!found.value.drained) {
          comparedWith.push(other.name);
          for (const fingerprint of found.value.fingerprints) missing.delete(fingerprint);
        }
      }),
    );
  }
  const copied = own.value.fingerprints.filter((fingerprint) => !missing.has(fingerprint));
  const unknown = [...notAsked, ...(missing.size > 0 ? closed : [])].sort();
  return { ok: true, value: { copied, comparedWith: comparedWith.sort(), notAsked: unknown } };
}

async function ask<T extends z.ZodType>(
  { connection, folder }: DataHost,
  action: "list" | "find" | "describe" | "name",
  fingerprints: readonly string[],
  schema: T,
  connector: Connector,
  after = "",
): Promise<Parsed<z.infer<T>>> {
  const request = JSON.stringify({ action, folder, fingerprints, after, seconds: SCAN_SECONDS });
  const stdin = `${readSource("payload/drain/data_files.py")}\nmain(${JSON.stringify(request)})\n`;
  const command = `exec ${PYTHON} -IB -`;
  const deadline = SCAN_SECONDS * 1000;
  const result = await connector.run(connection, { command, stdin, deadline });
  if (!result.ok) return { ok: false, error: result.reason };
  const failure = parseOutput("files", z.object({ error: text(300) }), result.stdout);
  if (failure.ok) return { ok: false, error: failure.value.error };
  return parseOutput("files", schema, result.stdout);
}
