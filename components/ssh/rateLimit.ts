/** Waits out a host's limit on new connections, without making a host that is down slow. */

import { setTimeout as sleep } from "node:timers/promises";
import { type Budget } from "./budget";
import { answersOverOpenLogin } from "./connectionPool";
import { DialFailure, type Rejection, seconds } from "./failure";
import { JUST_ANSWERED, REMEMBERED } from "./limits";
import { noteDown, noteLimit, type RecentAnswer, recentAnswer } from "./recentAnswers";

/**
 * Why a host that rejects a connection may be up. `answered`: it accepted one a moment ago. `limits`: it is also known
 * to have a limit, or it still answers over an open connection.
 */
export type RateLimitSign = "none" | "answered" | "limits";

/** ufw counts over 30 s, the usual iptables rules over 60 s. Rejected attempts count too, so there are none meanwhile. */
const SHORT_WINDOW = 31_000;
const LONG_WINDOW = 61_000;

/** Milliseconds before each further attempt. The first is short, for an sshd that is restarting. */
export const PAUSES: Record<Rejection, Record<RateLimitSign, readonly number[]>> = {
  refused: {
    none: [],
    answered: [1_000, SHORT_WINDOW],
    limits: [1_000, SHORT_WINDOW, LONG_WINDOW],
  },
  // A machine that is off looks the same, so an earlier answer is not enough.
  dropped: { none: [], answered: [], limits: [1_000, LONG_WINDOW] },
  busy: {
    none: [2_000],
    answered: [2_000, 4_000, SHORT_WINDOW],
    limits: [2_000, 4_000, SHORT_WINDOW],
  },
};

export function evidenceOf(known: RecentAnswer | undefined, now: number): RateLimitSign {
  if (known === undefined || known.isDown) return "none";
  const age = Math.abs(now - known.at);
  if (known.hasLimit && age < REMEMBERED) return "limits";
  return age < JUST_ANSWERED ? "answered" : "none";
}

let report = (message: string): void => void process.stderr.write(`${message}\n`);

/** Sets where long waits are announced; standard error by default. */
export function reportWaitsTo(log: (message: string) => void): void {
  report = log;
}

/** Until when (`performance.now()`) nobody in this process may dial an sshd. */
const quietUntil = new Map<string, number>();

export interface Dial {
  readonly endpoint: string;
  /** `host:port`, for messages. */
  readonly address: string;
  readonly budget: Budget;
  /** Milliseconds after which no further attempt begins. @default no limit */
  readonly retryTimeout?: number;
}

/**
 * Repeats an attempt that was rejected by what may be a limit.
 * @throws what the last attempt throws
 */
export async function waitingOutLimits<T>(dial: Dial, attempt: () => Promise<T>): Promise<T> {
  const { endpoint, address, budget, retryTimeout = Infinity } = dial;
  const begun = performance.now();
  let evidence: RateLimitSign | undefined;
  let hasWaited = false;
  for (let tries = 0; ; tries += 1) {
    await untilQuietEnds(endpoint);
    try {
      const result = await attempt();
      if (hasWaited) noteLimit(endpoint);
      return result;
    } catch (error) {
      if (!(error instanceof DialFailure) || error.rejection === null) throw error;
      evidence ??= await findEvidence(endpoint);
      const pause = PAUSES[error.rejection][evidence][tries];
      const spent = performance.now() - begun;
      if (pause === undefined || spent + pause > retryTimeout) {
        if (!hasWaited) throw error;
        noteDown(endpoint);
        throw new DialFailure(error.kind, `${error.message}, ${STILL_REJECTED}`);
      }
      if (pause >= SHORT_WINDOW) {
        hasWaited = true;
        report(`${address}: ${error.message}; waiting ${seconds(pause)} ${WHY_WAITING}`);
      }
      const until = Math.max(quietUntil.get(endpoint) ?? 0, performance.now() + pause);
      quietUntil.set(endpoint, until);
      budget.forgetSilence();
    }
  }
}

const WHY_WAITING = "because it has just answered, and may have a rate limit (ufw limit ssh)";
const STILL_REJECTED =
  "also after a wait, although it had just answered: sshd has stopped, or a rate limit or ban " +
  "(ufw limit, fail2ban, PerSourcePenalties) blocks this machine; exempt its address there";

async function findEvidence(endpoint: string): Promise<RateLimitSign> {
  const known = recentAnswer(endpoint);
  if (known?.isDown) return "none";
  return (await answersOverOpenLogin(endpoint)) ? "limits" : evidenceOf(known, Date.now());
}

async function untilQuietEnds(endpoint: string): Promise<void> {
  const left = () => (quietUntil.get(endpoint) ?? 0) - performance.now();
  while (left() > 0) await sleep(left());
}
