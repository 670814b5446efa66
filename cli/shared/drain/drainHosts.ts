/** Gives hosts an operator's drain, which stays until it is ended, and waits for their jobs. */

import { whyNotEnforced } from "../../../components/features/drain/text";
import { operatorName } from "../../../components/fleet/settings/operator";
import { type DrainFact } from "../../../components/host/facts/drain";
import { describeJobs } from "../../../components/host/facts/jobs";
import { sshConnector } from "../../../components/host/sshConnector";
import { type HostSelection, type Reached, runAgent } from "../restarts/hostSelection";
import { type HostResult, tell } from "../restarts/results";
import { mayBeFetching, type Waited, waitForJobs } from "../restarts/waitForJobs";

export interface Drained extends HostResult {
  readonly drain?: DrainFact | null;
  /** The jobs that the command still waited for. */
  readonly jobs?: Waited["jobs"];
}

interface DrainWait {
  /** The seconds to wait for jobs. */
  readonly timeout: number;
  readonly signal: AbortSignal;
  /** Gets the progress. @default it is printed */
  readonly say?: typeof tell;
}

/** Returns the hosts that could not be drained, and how the wait has ended for the others. */
export async function drainHosts(
  selection: HostSelection,
  hosts: readonly Reached[],
  options: DrainWait,
): Promise<{ readonly failures: HostResult[]; readonly ended: Drained[] }> {
  const failures = await recordDrain("begin", hosts);
  const drained = hosts.filter(({ host }) => !failures.some((one) => one.host === host.name));
  return {
    failures,
    ended: await Promise.all(drained.map((one) => wait(selection, one, options))),
  };
}

export function onlyWaits(state: Pick<DrainFact, "forwarder"> | null | undefined): string {
  const gap = state ? whyNotEnforced(state) : null;
  return gap === null ? "" : `drain only waits, and new work can still arrive: ${gap}`;
}

/** Records the beginning or the end of the drain on each host, and returns the hosts on which that failed. */
export async function recordDrain(
  action: "begin" | "end",
  hosts: readonly Reached[],
): Promise<HostResult[]> {
  const connector = sshConnector();
  const request = { action, operator: operatorName() };
  const failures = await Promise.all(
    hosts.map(async ({ host, facts }): Promise<HostResult[]> => {
      const result = await runAgent(host, facts, "drain", request, connector);
      if (result.kind === "verdict" && result.verdict.ok) return [];
      const detail = result.kind === "lost" ? result.why : (result.verdict.error ?? "failed");
      return [{ host: host.name, outcome: "failed", detail }];
    }),
  );
  await connector.close();
  return failures.flat();
}

async function wait(
  selection: HostSelection,
  { host: { name }, facts: before }: Reached,
  { timeout, signal, say = tell }: DrainWait,
): Promise<Drained> {
  say(name, "drained");
  const waited = await waitForJobs(before, {
    probe: () => selection.probeOne(name),
    timeoutMilliseconds: timeout * 1000,
    signal,
    tell: (text) => say(name, text),
  });
  const { facts, jobs, state, reason } = waited;
  const result = { host: name, drain: facts.drain ?? null, jobs };
  if (state === "unreachable")
    return { ...result, outcome: state, detail: `it is drained, but no longer answers: ${reason}` };
  // Still the old facts after a Ctrl-C before the first probe.
  if (!facts.drain && facts !== before)
    return { ...result, outcome: "failed", detail: "somebody ended the drain meanwhile" };
  const detail = [describeRest(waited), onlyWaits(facts.drain)].filter(Boolean).join("; ");
  return { ...result, outcome: state === "idle" ? "done" : "draining", detail };
}

function describeRest({ facts, jobs }: Waited): string {
  if (jobs.length > 0) return `still running: ${describeJobs(jobs)}`;
  if (mayBeFetching(facts)) return "it has claimed a job, which may still be fetching its data";
  const later = facts.runningJobs ?? [];
  return later.length > 0
    ? `its jobs have ended; begun since: ${describeJobs(later)}`
    : "no job runs";
}
