/** Words what `fleet status` says about a host whose watchdog has restarted the daemon. */

import { type Facts } from "../../host/facts";
import { type HangRestart } from "../../host/facts/hang";
import { describePlace } from "./observedText";
import { minute } from "./text";

const DAY_MS = 24 * 3600 * 1000;

const CAUSES: Record<HangRestart["cause"], string> = {
  stopped: "the process was stopped",
  blocked: "its event loop was blocked",
  spinning: "its event loop was spinning",
  disk: "it was stuck in disk I/O",
};

/** Describes the last restart, if there was one in the last 24 hours by the host's clock. */
export function hangRemark(facts: Pick<Facts, "at" | "hang" | "observed">): string | undefined {
  const since = Date.parse(facts.at) - DAY_MS;
  const recent = (facts.hang?.restarts ?? []).filter(({ at }) => Date.parse(at) >= since);
  const last = recent.at(-1);
  if (last === undefined) return undefined;
  const reason = last.starting
    ? `no answer in the ${last.silentSeconds} s after its start`
    : `no answer for ${last.silentSeconds} s, ${CAUSES[last.cause]}`;
  const repeats = recent.length > 1 ? ` (at least ${recent.length} times in 24 hours)` : "";
  return `the watchdog restarted the hung daemon at ${minute(last.at)}: ${reason}${placeOf(last, facts.observed)}${repeats}`;
}

/** Names the place of the stall in which the daemon was killed. The observer saves it every few seconds, if it can run. */
function placeOf({ at, silentSeconds }: HangRestart, observed: Facts["observed"]): string {
  if (!observed) return "";
  const stall = observed.stalls.find(({ program, fatalAt = "" }) => {
    const earlier = (Date.parse(at) - Date.parse(fatalAt)) / 1000;
    return program === "daemon" && earlier >= -2 && earlier <= silentSeconds;
  });
  return `: ${stall ? describePlace(stall) : "no place was seen"}`;
}
