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
export const NOTES_FOLDER = `${BASE}/repair`;
const KEEPERS = 5;
const SECONDS = 20;
/** Printed last, so that a failed command does not look like a host without notes. */
const DONE = "notes-done";

const at = z.iso.datetime();
const note = z.discriminatedUnion("kind", [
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

export type PassRecord = z.infer<typeof note>;
export type Hindrance = NonNullable<Extract<PassRecord, { kind: "pass" }>["hindrance"]>;
export type Notes = { readonly [Kind in PassRecord["kind"]]?: Extract<PassRecord, { kind: Kind }> };

export interface Keeper extends DeployHostPlan {
  /** True for a worker in a stack with voters. Its disk may be stale or cloned, so its notes do not count alone. */
  readonly needsSupport?: boolean;
}

/**
 * Returns the hosts that keep the notes: the voters, the leader and the monitors, and workers if those are few.
 * @param monitors `p2p:monitoring.hosts`
 */
export function keepersOf(shardPlan: FleetPlan, monitors: readonly string[] = []): Keeper[] {
  const hosts = [...shardPlan.hosts.values()]
    .filter((host): host is DeployHostPlan => host.action === "deploy" && !host.selfManaged)
    .sort((a, b) => Number(b.voter) - Number(a.voter) || (a.name < b.name ? -1 : 1));
  const hasVoters = hosts.some(({ voter }) => voter);
  return hosts.flatMap((host, index) => {
    const isCore =
      host.voter || host.name === shardPlan.coordinator || monitors.includes(host.name);
    return isCore || index < KEEPERS ? [{ ...host, needsSupport: hasVoters && !isCore }] : [];
  });
}

/** @param outputs of the hosts, with a note in each line; other lines are ignored */
export function newestNotes(outputs: readonly string[]): Notes {
  const found = outputs.flatMap((output) => output.split("\n").flatMap(parseNote));
  found.sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return Object.fromEntries(found.map((one) => [one.kind, one]));
}

function parseNote(line: string): PassRecord[] {
  try {
    return [note.parse(JSON.parse(line))];
  } catch {
    return [];
  }
}

/** Returns the time of the last pass that could have acted; null if there was none. */
export function lastSignOfLife({ pass }: Notes = {}): string | null {
  return pass?.actedAt === undefined ? (pass?.at ?? null) : pass.actedAt;
}

/** The time for a note that replaces another, even if that one's clock was ahead. */
export function timeAfter(former: PassRecord | undefined, now = Date.now()): string {
  return new Date(Math.max(now, former ? Date.parse(former.at) + 1 : 0)).toISOString();
}

/**
 * Reads the credible notes: those of voters, the leader and monitors, and those that most of the answering hosts have.
 * The latter keep a pause that was set while the voters were out of reach.
 * @returns undefined if nobody answers, or only a minority of workers
 */
export async function readNotes(
  keepers: readonly Keeper[],
  connector?: Connector,
): Promise<Notes | undefined> {
  const { outputs } = await onKeepers(
    connector,
    keepers,
    `cat ${NOTES_FOLDER}/*.json 2>/dev/null; true`,
  );
  const isMost = (count: number, all: number): boolean => count >= 2 && count > all / 2;
  const trusted = keepers.flatMap(({ name, needsSupport }) =>
    needsSupport ? [] : (outputs.get(name) ?? []),
  );
  if (trusted.length === 0 && !isMost(outputs.size, keepers.length)) return undefined;
  const linesByHost = [...outputs.values()].map((output) => new Set(output.split("\n")));
  const shared = linesByHost
    .flatMap((lines) => [...lines])
    .filter((line) => isMost(linesByHost.filter((lines) => lines.has(line)).length, outputs.size));
  return newestNotes([...trusted, ...shared]);
}

export interface WrittenNote {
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
export async function writeNote(
  keepers: readonly DeployHostPlan[],
  one: PassRecord,
  connector?: Connector,
): Promise<WrittenNote> {
  // The monitors take the time of pass.json for a sign of life.
  const name = one.kind === "pass" && one.actedAt !== undefined ? "hindered-pass" : one.kind;
  const file = `${NOTES_FOLDER}/${name}.json`;
  // sh expands $$ to the login's process, so that two writers do not share a temporary file.
  const script = `umask 022 && [ -d ${BASE} ] && mkdir -p ${NOTES_FOLDER} && cat > ${file}.$$ && [ -s ${file}.$$ ] && mv ${file}.$$ ${file}`;
  const input = `${JSON.stringify(one)}\n`;
  const { outputs, answered } = await onKeepers(connector, keepers, script, input);
  const voters = keepers.filter(({ voter }) => voter);
  const deciding = voters.some(({ name }) => answered.has(name)) ? voters : keepers;
  return {
    hosts: [...outputs.keys()],
    missed: keepers.flatMap(({ name }) => (outputs.has(name) ? [] : name)),
    isRecorded: deciding.filter(({ name }) => outputs.has(name)).length > deciding.length / 2,
  };
}

interface Answers {
  /** The output of each host on which the script has succeeded. */
  readonly outputs: ReadonlyMap<string, string>;
  /** The hosts that have run the script, even if it has failed. */
  readonly answered: ReadonlySet<string>;
}

async function onKeepers(
  connector: Connector | undefined,
  keepers: readonly DeployHostPlan[],
  script: string,
  stdin = "",
): Promise<Answers> {
  if (!connector) return withSsh((ssh) => onKeepers(ssh, keepers, script, stdin));
  const command = throughSh([
    ...elevated("notes", SECONDS),
    `"$@" sh -c "${script}" && echo ${DONE}`,
  ]);
  const results = await Promise.all(
    keepers.map(async ({ name, connection }) => {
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
