/**
 * The stack and the hosts may have several verdicts on the same code. This finds the one that counts. Pure.
 * Example: B was rejected with serial 3, and proven with serial 4. It is proven. With other requirements, it is untried.
 * Rules: components/fleet/rollout/README.md#the-verdict-on-code
 */

import { canonicalJson, shortDigest } from "../../host/digest";
import { type Facts } from "../../host/facts";
import { type CodeVerdict, verdictState } from "../../host/facts/verdicts";
import { type PreparePresent } from "../../host/spec";

/** The stack keeps this many verdicts of each state. Older code counts as untried again. */
const MAX_PER_STATE = 50;

export interface Code {
  readonly commit: string | null;
  /** A digest of the interpreter and the requirements. */
  readonly runtime: string;
}

/** Returns the code that a host is to run. */
export function codeOf({ source, python }: PreparePresent, facts: Facts | undefined): Code {
  // Without a pinned commit, only the host knows what a file of requirements says.
  const asked = [python.interpreter, python.requirements ?? null, facts?.jobs.requirements ?? null];
  return { commit: source?.commit ?? null, runtime: shortDigest(asked).slice(0, 8) };
}

/** Two runs that knew nothing of each other may have used one serial. The more cautious verdict then comes first. */
const newestFirst = (a: CodeVerdict, b: CodeVerdict): number =>
  b.serial - a.serial ||
  verdictState.options.indexOf(a.state) - verdictState.options.indexOf(b.state);

/**
 * Returns the verdict on the code. Code without one is untried.
 * @param code without a runtime, it stands for the commit as it was last tried
 */
export function verdictOn(
  { commit, runtime }: Pick<Code, "commit"> & Partial<Code>,
  verdicts: readonly CodeVerdict[],
): CodeVerdict | undefined {
  const covers = (one: CodeVerdict): boolean =>
    one.commit === commit && (runtime === undefined || one.runtimes.includes(runtime));
  return verdicts.filter(covers).sort(newestFirst)[0];
}

export const nextSerial = (verdicts: readonly CodeVerdict[]): number =>
  verdicts.reduce((highest, { serial }) => Math.max(highest, serial), 0) + 1;

/** Returns a verdict that makes proven code untried again, because it has failed on this host after its canary. */
export function afterLateFailure(
  proof: CodeVerdict,
  host: string,
  known: readonly CodeVerdict[],
): CodeVerdict {
  return { ...proof, state: "untried", hosts: [host], serial: nextSerial(known) };
}

/** Returns whether the code has failed after its canary. Code that a rollback has made untried names no host. */
export const isLateFailure = ({ state, hosts = [] }: CodeVerdict): boolean =>
  state === "untried" && hosts.length > 0;

/** Returns the verdicts that no newer one has replaced, the newest first. */
export function currentVerdicts(verdicts: readonly CodeVerdict[]): CodeVerdict[] {
  const distinct = [...new Map(verdicts.map((one) => [canonicalJson(one), one])).values()];
  const deciding = distinct
    .filter((one) =>
      one.runtimes.some((runtime) => verdictOn({ ...one, runtime }, distinct) === one),
    )
    .sort(newestFirst);
  return verdictState.options
    .flatMap((state) => deciding.filter((one) => one.state === state).slice(0, MAX_PER_STATE))
    .sort(newestFirst);
}
