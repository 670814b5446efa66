/**
 * Carries out `--wait-for-jobs`: each deferred host is drained, restarted once its job has ended, and released.
 * Example: w1 and w2 train, and w2 dies during the wait. w1 restarts after its job, and takes work again.
 * The drain is a lease that this command renews, so it also ends on a host that the command can no longer reach.
 */

import { factsOf } from "../../../components/fleet/conditions/commandDecision";
import { withSsh } from "../../../components/host/sshConnector";
import { type HostSelection, type Reached, runAgent } from "./hostSelection";
import { type HostResult, resultOf, tell } from "./results";
import { waitForJobs } from "./waitForJobs";

/** A lease lasts 20 minutes. */
const RENEW_MILLISECONDS = 300_000;

/**
 * Returns the results, with new ones for the hosts that were deferred. A failed restart ends the wait for all others.
 * @param restartOne is called for one host at a time, which keeps the quorum
 */
export async function restartAfterJobs(
  selection: HostSelection,
  hosts: readonly Reached[],
  results: readonly HostResult[],
  restartOne: (name: string) => Promise<HostResult[]>,
  interruption: AbortSignal,
): Promise<HostResult[]> {
  const failure = new AbortController();
  const signal = AbortSignal.any([interruption, failure.signal]);
  if (results.some(({ outcome }) => outcome === "failed")) failure.abort();
  let turns: Promise<unknown> = Promise.resolve();
  const takeTurn = (deferred: HostResult): Promise<HostResult> => {
    const turn = turns.then(async () => {
      const [result = deferred] = signal.aborted ? [] : await restartOne(deferred.host);
      if (result.outcome === "failed") failure.abort();
      return result;
    });
    turns = turn;
    return turn;
  };

  const finish = async (one: Reached, first: HostResult): Promise<HostResult> => {
    let result = first;
    try {
      // A job may begin just before the drain takes effect.
      while (result.outcome === "deferred" && !signal.aborted)
        result = (await awaitIdle(selection, one, signal)) ?? (await takeTurn(result));
    } finally {
      const { outcome, detail } = await send(one, "release");
      if (outcome !== "done")
        tell(first.host, `its drain ends by itself within 20 minutes: ${detail}`);
    }
    return result;
  };
  const ended = await Promise.all(
    results.map(async (result) => {
      const one = hosts.find(({ host }) => host.name === result.host);
      const waits = result.outcome === "deferred" && !result.isArmed && !signal.aborted;
      return one && waits ? finish(one, result) : result;
    }),
  );
  return ended.map((one) =>
    failure.signal.aborted && one.outcome === "deferred" && !one.isArmed
      ? { ...one, cause: "after-failure" }
      : one,
  );
}

/** Keeps the host drained until its jobs have ended. Returns a result if the host has to be given up. */
async function awaitIdle(
  selection: HostSelection,
  one: Reached,
  signal: AbortSignal,
): Promise<HostResult | undefined> {
  const { name } = one.host;
  const drained = await send(one, "hold");
  if (drained.outcome !== "done")
    return { ...drained, detail: `it could not be drained: ${drained.detail}` };
  let renewedAt = Date.now();
  const probe = async () => {
    const found = await selection.probeOne(name);
    const facts = factsOf(found);
    if (!facts) return found;
    const isDue = Date.now() - renewedAt >= RENEW_MILLISECONDS;
    if (isDue && (await send(one, "hold")).outcome === "done") renewedAt = Date.now();
    // Every restart ends selfplay, so that is not waited for.
    const runningJobs = facts.runningJobs?.filter(({ kind }) => kind !== "selfplay");
    return { class: "ready", milliseconds: 0, facts: { ...facts, runningJobs } } as const;
  };
  const { state, reason = "" } = await waitForJobs(one.facts, {
    probe,
    timeoutMilliseconds: Infinity,
    signal,
    tell: (text) => tell(name, text),
  });
  return state === "unreachable"
    ? { host: name, outcome: state, detail: reason, cause: state }
    : undefined;
}

const send = ({ host, facts }: Reached, action: "hold" | "release"): Promise<HostResult> =>
  withSsh(async (connector) =>
    resultOf(host.name, await runAgent(host, facts, "pending", { action }, connector), ""),
  );
