/** What the soak shows on a simulated canary, like payload/agent/canary/. */

import { type CanaryCheck } from "../../components/host/facts/verdicts";
import { type ActivatePresent, type Release } from "../../components/host/spec";

/** A daemon asks for work at this interval, once it has warmed up. The canary fails after three missed requests. */
const CLAIM_SECONDS = 10;
const WARM_UP_SECONDS = 30;

export interface Failure {
  readonly step: string;
  readonly error: string;
  /** This is undefined if the failure is no evidence against the code. */
  readonly check?: CanaryCheck;
}

export interface Canary {
  readonly before: Release;
  readonly askedBefore: boolean;
  readonly hasForwarder: boolean;
  /** True if it has a forwarder, a leader and no job, so that a good daemon's claims would be seen. */
  readonly couldAsk: boolean;
  readonly isCodeIdle: boolean;
}

const settingsOf = ({ launch, secrets }: Release): string =>
  JSON.stringify([launch.argv, { ...launch.environment, RINGRIFT_BUILD_VERSION: "" }, secrets]);

/** Says why the soak fails. Like the agent, it needs counts from before, equal settings and time to reject code. */
export function compare(spec: ActivatePresent, canary: Canary): Failure | undefined {
  const { release, checks, soakSeconds } = spec;
  if (!checks || !soakSeconds) return undefined;
  const isRequired = spec.trial?.checks?.includes("claims");
  const hasBaseline = canary.askedBefore && settingsOf(canary.before) === settingsOf(release);
  const idle = canary.couldAsk ? soakSeconds + checks.extraSeconds - WARM_UP_SECONDS : 0;
  const step = "comparison";
  if (canary.isCodeIdle && (hasBaseline || isRequired) && idle >= 3 * CLAIM_SECONDS) {
    const error = `the daemon answers, but did not ask for work while it was idle for ${idle} s (before: every ${CLAIM_SECONDS} s)`;
    return { step, error, check: "claims" };
  }
  if (!isRequired || (idle > 0 && !canary.isCodeIdle)) return undefined;
  return {
    step,
    error: "inconclusive: this code was rejected, and has not shown that its claims go on",
  };
}

/** Returns whether a canary that was down passes without proving its code, because no claim of it was seen. */
export function staysUntried(
  { mustShowWork, checks, soakSeconds }: ActivatePresent,
  canary: Canary,
): boolean {
  if (!mustShowWork || !checks || !soakSeconds || !canary.hasForwarder) return false;
  return (
    canary.isCodeIdle || !canary.couldAsk || soakSeconds + checks.extraSeconds <= WARM_UP_SECONDS
  );
}
