/**
 * What `fleet repair` keeps on a few hosts instead of in the stack, which can only be written by a run with the lock.
 * Of each kind, the newest credible note counts.
 */

import * as z from "zod";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type Connector } from "../../host/connector";
import { BASE } from "../../host/names";
import { throughSh } from "../../host/remoteText";
import { elevated } from "../../host/shell";
import { withSsh } from "../../host/sshConnector";
import { list, text } from "../../shared/untrusted";

/** payload/exporter/repair_watch.py has the same path. */
export const RECORDS_FOLDER = `${BASE}/repair`;
const MIN_HOSTS = 5;
const SECONDS = 20;
/** Printed last, so that a failed command does not look like a host without notes. */
const DONE = "notes-done";

const at = z.iso.datetime();
const recordSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("pause"), at, operator: text(128), isPaused: z.boolean() }),
  z.object({ kind: z.literal("rollback"), at, operator: text(128) }),
  z.object({
    kind: z.literal("pass"),
    at,
    /** Digests of the problems that the chat knows of. */
    told: list(text(16), 10_000),
    /** The first of the last passes, if they all met a lock. */
    lockedSince: at.nullable(),
    /** Only after a pass that could not act: the time of the last one that could; null if there was none. */
    actedAt: at.nullable().optional(),
    /** The name of the machine that ran the pass. */
    machine: text(128).optional(),
    /** What keeps the passes from acting. */
    hindrance: z
      .object({ outcome: z.enum(["refused", "paused", "locked", "failed"]), why: text(600) })
      .optional(),
  }),
]);

export type RepairRecord = z.infer<typeof recordSchema>;
export type Hindrance = NonNullable<Extract<RepairRecord, { kind: "pass" }>["hindrance"]>;
export type RepairRecords = {
  readonly [Kind in RepairRecord["kind"]]?: Extract<RepairRecord, { kind: Kind }>;
};

export interface RecordHost extends DeployHostPlan {
  /** True for a worker in a stack with voters. Its disk may be stale or cloned, so its notes do not count alone. */
  readonly needsMajority?: boolean;
}

/**
 * Returns the hosts that keep the notes: the voters, the leader and the monitors, and workers if those are few.
 * @param monitors `p2p:monitoring.hosts`
 */
export function recordHostsOf(
  shardPlan: FleetPlan,
  monitors: readonly string[] = [],
): RecordHost[] {
  const hosts = [...shardPlan.hosts.values()]
    .filter((host): host is DeployHostPlan => host.action === "deploy" && !host.selfManaged)
    .sort((a, b) => Number(b.voter) - Number(a.voter) || (a.name < b.name ? -1 : 1));
  const hasVoters = hosts.some(({ voter }) => voter);
  return hosts.flatMap((host, index) => {
    const isCore =
      host.voter || host.name === shardPlan.coordinator || monitors.includes(host.name);
    return isCore || index < MIN_HOSTS ? [{ ...host, needsMajority: hasVoters && !isCore }] : [];
  });
}

/** @param outputs of the hosts, with a note in each line; other lines are ignored */
export function newestRecords(outputs: readonly string[]): RepairRecords {
  const found = outputs.flatMap((output) => output.split("\n").flatMap(parseRecord));
  found.sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return Object.fromEntries(found.map((one) => [one.kind, one]));
}

function parseRecord(line: string): RepairRecord[] {
  try {
    return [recordSchema.parse(JSON.parse(line))];
  } catch {
    return [];
  }
}

/** Returns the time of the last pass that could have acted; null if there was none. */
export function lastSignOfLife({ pass }: RepairRecords = {}): string | null {
  return pass?.actedAt === undefined ? (pass?.at ?? null) : pass.actedAt;
}

/** The time for a note that replaces another, even if that one's clock was ahead. */
export function timeAfter(former: RepairRecord | undefined, now = Date.now()): string {
  return new Date(Math.max(now, former ? Date.parse(former.at) + 1 : 0)).toISOString();
}

/**
 * Reads the credible notes: those of voters, the leader and monitors, and those that most of the answering hosts have.
 * The latter keep a pause that was set while the voters were out of reach.
 * @returns undefined if nobody answers, or only a minority of workers
 */
export async function readRecords(
  recordHosts: readonly RecordHost[],
  connector?: Connector,
): Promise<RepairRecords | undefined> {
  const { outputs } = await runOnAll(
    connector,
    recordHosts,
    `cat ${RECORDS_FOLDER}/*.json 2>/dev/null; true`,
  );
  const isMost = (count: number, all: number): boolean => count >= 2 && count > all / 2;
  const trusted = recordHosts.flatMap(({ name, needsMajority }) =>
    needsMajority ? [] : (outputs.get(name) ?? []),
  );
  if (trusted.length === 0 && !isMost(outputs.size, recordHosts.length)) return undefined;
  const linesByHost = [...outputs.values()].map((output) => new Set(output.split("\n")));
  const shared = linesByHost
    .flatMap((lines) => [...lines])
    .filter((line) => isMost(linesByHost.filter((lines) => lines.has(line)).length, outputs.size));
  return newestRecords([...trusted, ...shared]);
}

export interface WrittenRecord {
  /** These hosts have the note now. A host without our software gets none. */
  readonly hosts: readonly string[];
  readonly missed: readonly string[];
  /** A pass will see the note, although it may reach other hosts than this machine does. */
  readonly isRecorded: boolean;
}

/**
 * Writes a note to all keepers. It is recorded if most of the voters among them have it or, while no voter answers, most
 * of the keepers. Workers cannot stand in for a voter that answers, because a pass that hears it may miss them.
 */
export async function writeRecord(
  recordHosts: readonly DeployHostPlan[],
  one: RepairRecord,
  connector?: Connector,
): Promise<WrittenRecord> {
  // The monitors take the time of pass.json for a sign of life.
  const name = one.kind === "pass" && one.actedAt !== undefined ? "hindered-pass" : one.kind;
  const file = `${RECORDS_FOLDER}/${name}.json`;
  // sh expands $$ to the login's process, so that two writers do not share a temporary file.
  const script = `umask 022 && [ -d ${BASE} ] && mkdir -p ${RECORDS_FOLDER} && cat > ${file}.$$ && [ -s ${file}.$$ ] && mv ${file}.$$ ${file}`;
  const input = `${JSON.stringify(one)}\n`;
  const { outputs, answered } = await runOnAll(connector, recordHosts, script, input);
  const voters = recordHosts.filter(({ voter }) => voter);
  const deciding = voters.some(({ name }) => answered.has(name)) ? voters : recordHosts;
  return {
    hosts: [...outputs.keys()],
    missed: recordHosts.flatMap(({ name }) => (outputs.has(name) ? [] : name)),
    isRecorded: deciding.filter(({ name }) => outputs.has(name)).length > deciding.length / 2,
  };
}

interface Answers {
  /** The output of each host on which the script has succeeded. */
  readonly outputs: ReadonlyMap<string, string>;
  /** The hosts that have run the script, even if it has failed. */
  readonly answered: ReadonlySet<string>;
}

async function runOnAll(
  connector: Connector | undefined,
  recordHosts: readonly DeployHostPlan[],
  script: string,
  stdin = "",
): Promise<Answers> {
  if (!connector) return withSsh((ssh) => runOnAll(ssh, recordHosts, script, stdin));
  const command = throughSh([
    ...elevated("notes", SECONDS),
    `"$@" sh -c "${script}" && echo ${DONE}`,
  ]);
  const results = await Promise.all(
    recordHosts.map(async ({ name, connection }) => {
      const request = { command, stdin, deadline: SECONDS * 1000 };
      const result = await connector.run(connection, request);
      return result.ok ? [[name, result.stdout] as const] : [];
    }),
  );
  const answers = results.flat();
  return {
    outputs: new Map(answers.filter(([, output]) => output.includes(DONE))),
    answered: new Set(answers.map(([name]) => name)),
  };
}
