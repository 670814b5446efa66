/** Asks hosts again until every path, relay and monitor has carried a request, or has had its time. */

import { type CheckedFacts, type CheckedHosts, type OpenCheck, openChecks } from "./judge";

/** A failure that the run has not touched gets this many seconds, which is enough for one more attempt at a relay. */
const RETRY_SECONDS = 6;
const MAX_PAUSE_SECONDS = 5;

export interface CheckRun {
  /** Facts from before the run. */
  readonly seen: CheckedHosts;
  /** Hosts to ask in any case, because the run has made their facts outdated. */
  readonly outdated: readonly string[];
  /** Hosts that are as configured. The others are reported for their own reasons. */
  readonly settled: ReadonlySet<string>;
  /** Hosts on which the run has changed more than the daemon. */
  readonly touched: ReadonlySet<string>;
  /** `p2p:rollout.checkSeconds`. */
  readonly seconds: number;
}

export interface CheckEffects {
  /** Probes the hosts, and returns the facts of those that answered. */
  readonly ask: (hosts: readonly string[]) => Promise<ReadonlyMap<string, CheckedFacts>>;
  readonly sleep: (seconds: number) => Promise<void>;
  /** Returns the seconds of a steady clock. */
  readonly now: () => number;
  readonly onWait: (open: readonly OpenCheck[]) => void;
}

const keyOf = ({ kind, name, host }: OpenCheck): string => `${kind} ${name} ${host}`;

/**
 * Waits for the checks, and returns what still has carried no request. It asks nobody if nothing has changed or fails.
 */
export async function awaitChecks(run: CheckRun, effects: CheckEffects): Promise<OpenCheck[]> {
  const { settled, touched, seconds } = run;
  const seen = new Map(run.seen);
  const unasked = new Set(run.outdated);
  const judge = () => openChecks(seen).filter(({ host }) => settled.has(host));
  let open = judge();
  const failedBefore = new Set(open.filter(({ state }) => state === "fails").map(keyOf));
  const mayRecover = (check: OpenCheck): boolean => {
    if (check.state === "untried") return true;
    // A relay that is down, or that the run could not set up.
    if (seen.has(check.name) && check.kind === "relay" && !settled.has(check.name)) return false;
    if (!failedBefore.has(keyOf(check))) return run.outdated.length > 0;
    return [check.host, check.name].some((host) => touched.has(host));
  };
  const began = effects.now();
  for (let round = 0; unasked.size > 0 || open.length > 0; round++) {
    const timeout = open.some(mayRecover) ? seconds : Math.min(seconds, RETRY_SECONDS);
    const left = timeout - (effects.now() - began);
    if (round > 0 && left <= 0) break;
    effects.onWait(open);
    if (round > 0) await effects.sleep(Math.min(round, MAX_PAUSE_SECONDS, left));
    const hosts = new Set([...unasked, ...open.flatMap(({ reporters }) => reporters)]);
    for (const [host, facts] of await effects.ask([...hosts])) {
      seen.set(host, facts);
      unasked.delete(host);
    }
    open = judge();
  }
  return [...open, ...[...unasked].filter((host) => settled.has(host)).map(notAsked)];
}

function notAsked(host: string): OpenCheck {
  const reason = "no answer after the run, so the host was not checked";
  const reporters = [host];
  return { kind: "service", name: "SSH", host, direction: "to", reporters, state: "fails", reason };
}
