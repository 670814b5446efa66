/**
 * Makes one pass of `fleet repair`: it checks what needs no run of Pulumi, runs Pulumi, prints the report, posts it to
 * the chat, and records the pass on the hosts. The Pulumi program repeats the checks under the stack's lock.
 * Example: A voter has the record of a pause. The pass starts no run, and exits with 3.
 * Rules: components/features/repair/README.md
 */

import { hostname } from "node:os";
import { dirname } from "node:path";
import { PROGRAM, programDigest } from "../../components/features/repair/programDigest";
import {
  lastSignOfLife,
  type RepairRecords,
  readRecords,
  timeAfter,
  writeRecord,
} from "../../components/features/repair/records";
import { NOT_CONFIRMED, unconfirmed, whyPaused } from "../../components/features/repair/refusal";
import {
  type PassRefusal,
  type RepairState,
  repairStateIn,
} from "../../components/features/repair/state";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type RepairSettings } from "../../components/fleet/settings/features/repair";
import { readState } from "../../components/fleet/state/read";
import { isStale } from "../../components/shared/pulumiFiles/locks";
import { findProjectFile } from "../../components/shared/pulumiFiles/projectFile";
import { tellMonitors } from "../shared/monitors/tell";
import { interruptibly } from "../shared/restarts/approval";
import { HostSelection } from "../shared/restarts/hostSelection";
import { type RepairOptions } from "../shared/restarts/repairOptions";
import { recordHostsIn } from "../shared/restarts/repairPause";
import { readStackConfig } from "../shared/stack/config";
import { recordedOutputs } from "../shared/stack/fleetOutputs";
import { loadStackContext } from "../shared/stack/settings";
import { exportState } from "../shared/stack/state";
import { UsageError } from "../shared/terminal/usageError";
import { pingWatchdog, tellInParts } from "./chat";
import { type EngineRun, runIfNeeded, runUnattended } from "./engine";
import { takeConfirmedFiles } from "./fetch";
import { lockedSince, lockIn } from "./lock";
import {
  couldAct,
  exitCodeOf,
  hindranceOf,
  newsOf,
  type PassReport,
  renderReport,
  reportOf,
  toldAfter,
  withFetched,
  withoutRun,
} from "./report";

interface Ended {
  readonly report: PassReport;
  readonly lockedSince?: string;
}

export async function runPass(options: RepairOptions): Promise<void> {
  const { json = false, dryRun = false } = options;
  const { stack, settings } = loadStackContext(undefined, options, ["repair"]);
  if (stack === undefined) throw new UsageError("no stack is selected", "name it with --stack");
  const update = options.fetch ? updateFiles(stack, dryRun) : undefined;
  const { repair } = update
    ? loadStackContext(undefined, { stack }, ["repair"]).settings
    : settings;
  if (!repair)
    throw new UsageError(
      "p2p:repair is off",
      `to allow it: pulumi config set p2p:repair true --stack ${stack}, then ${commandLine({ stack }, "up")}`,
    );
  const fleet = HostSelection.open([], { stack });
  if (!fleet) return;
  const outputs = update?.outputs ?? lastOutputs(stack);
  // The inventory may have an edit that nobody has confirmed, so only addresses of the last run are dialled.
  const known = readState(outputs, "sshHosts").sshHosts ?? {};
  const recordHosts = recordHostsIn(fleet).filter(
    ({ name, connection }) => known[name] === connection.host.toLowerCase(),
  );
  const records = await readRecords(recordHosts);
  const refusal = whyNoRun(repairStateIn(outputs), records);
  const first: Ended = refusal
    ? { report: withoutRun(refusal.outcome, refusal.why) }
    : await run(
        (signal) => (dryRun ? runUnattended(stack, "preview") : runIfNeeded(stack, signal)),
        repair,
        records,
      );
  // The run that decides on a failover only records it, so that the stack knows before any host does.
  const ended =
    first.report.movedLeader && !dryRun
      ? after(first, await run(() => runUnattended(stack, "up"), repair, records))
      : first;
  const report = update?.fetched ? withFetched(ended.report, update.fetched) : ended.report;
  process.stdout.write(
    json
      ? `${JSON.stringify({ stack, dryRun, ...report }, null, 2)}\n`
      : renderReport(report, dryRun),
  );
  process.exitCode = exitCodeOf(report);
  if (dryRun || report.outcome === "interrupted") return;

  const told = await announce(stack, report, records, fleet);
  const at = timeAfter(records?.pass);
  await writeRecord(recordHosts, {
    kind: "pass",
    at,
    told,
    machine: hostname(),
    hindrance: hindranceOf(report, records?.pass?.hindrance),
    lockedSince: ended.lockedSince ?? null,
    ...(!couldAct(report) && { actedAt: lastSignOfLife(records) }),
  });
}

/** Takes the files that the last `up` has confirmed, and returns that run's outputs too. */
function updateFiles(stack: string, isDryRun: boolean) {
  const outputs = lastOutputs(stack);
  const { confirmed } = repairStateIn(outputs);
  return { outputs, fetched: confirmed && takeConfirmedFiles(stack, confirmed, isDryRun) };
}

/** Combines the reports of the two runs of a failover. */
function after({ report: first }: Ended, second: Ended): Ended {
  const repaired = [...first.repaired, ...second.report.repaired];
  return { ...second, report: { ...second.report, repaired, movedLeader: first.movedLeader } };
}

function lastOutputs(stack: string): Readonly<Record<string, unknown>> {
  const fleets = recordedOutputs(exportState(stack));
  if (fleets.size > 1)
    throw new UsageError("the stack has several fleets", "give each fleet to repair its own stack");
  return [...fleets.values()][0] ?? {};
}

/** Returns why Pulumi must not even start. A changed program could not be trusted to refuse by itself. */
function whyNoRun(
  { confirmed }: RepairState,
  records: RepairRecords | undefined,
): PassRefusal | undefined {
  if (!confirmed) return NOT_CONFIRMED;
  const root = dirname(findProjectFile(process.cwd()) ?? "Pulumi.yaml");
  if (programDigest(root) !== confirmed.inputs[PROGRAM]) return unconfirmed([PROGRAM]);
  // If no host with records answers, their entries may have been edited. The run then gives that better reason.
  return records ? whyPaused(records, confirmed) : undefined;
}

async function run(
  start: (signal: AbortSignal) => Promise<EngineRun>,
  { lockMinutes }: RepairSettings,
  records: RepairRecords | undefined,
): Promise<Ended> {
  const { code, output, recap, result, isInterrupted } = await interruptibly(
    "hosts that have begun finish, and no other begins",
    async (signal) => ({
      ...(await start(signal)),
      isInterrupted: signal.aborted,
    }),
    // The second Ctrl-C ends Pulumi at once, and the report has to follow that.
    3,
  );
  if (result && result.outcome !== "finished")
    return { report: withoutRun(result.outcome, result.why) };
  if (result && recap && (code === 0 || result.hasFailed))
    return { report: reportOf(recap, result) };
  const lock = recap ? undefined : lockIn(output);
  if (lock) {
    const { owner } = lock;
    const now = new Date();
    const since = lockedSince(owner, records?.pass?.lockedSince ?? null, now);
    const isOld = now.getTime() - Date.parse(since) >= lockMinutes * 60_000;
    const stays = isOld || (owner !== undefined && isStale(owner));
    const who = owner ? `${owner.username}@${owner.hostname} (pid ${owner.pid})` : "another run";
    const advice = stays ? "; if that run is gone, release the lock with pulumi cancel" : "";
    const why = `${who} has had the stack's lock since ${since}${advice}`;
    return { report: withoutRun("locked", why, stays), lockedSince: since };
  }
  process.stderr.write(output);
  if (isInterrupted) return { report: withoutRun("interrupted", "the next pass goes on") };
  const failed = withoutRun("failed", `Pulumi ended with exit code ${code}: see the pass's log`);
  // Hosts may have been changed before Pulumi failed.
  const { repaired } = result && recap ? reportOf(recap, result) : failed;
  return { report: { ...failed, repaired } };
}

/**
 * Posts what is new to the chat, and tells the monitors of a lock that stays.
 * @returns digests of the problems that have been posted, by this pass or an earlier one
 */
async function announce(
  stack: string,
  report: PassReport,
  records: RepairRecords | undefined,
  { settings }: HostSelection,
): Promise<string[]> {
  const news = newsOf(report, records?.pass?.told ?? []);
  const isLocked = report.outcome === "locked" && report.needsPerson;
  const failures: string[] = [];
  let arrived = 0;
  try {
    // With monitors, the dead man's switch is theirs, and they notice a missing pass.
    const pings = settings.monitoring === null && couldAct(report);
    if (news.lines.length > 0 || pings) {
      const config = readStackConfig(stack, true);
      const sent = await tellInParts(config, `fleet repair (${stack})`, news.lines);
      arrived = sent.arrived;
      failures.push(...sent.failures, ...(pings ? await pingWatchdog(config) : []));
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    failures.push(error.message);
  }
  if (isLocked || records?.pass?.lockedSince)
    failures.push(...(await tellOfLock(stack, isLocked ? report.reasons.join("; ") : null)));
  for (const failure of failures) process.stderr.write(`warning: not reported: ${failure}\n`);
  return toldAfter(news, arrived);
}

/** Every pass renews the alert, and the first one that meets no lock ends it. */
const ALERT_MS = 24 * 3_600_000;

function tellOfLock(stack: string, description: string | null): Promise<string[]> {
  const summary = "a lock of the stack keeps fleet repair from running";
  const alert = { name: "RepairLocked", severity: "warning", summary, milliseconds: ALERT_MS };
  return tellMonitors(stack, alert, description);
}
