/** Decides where known faults of the team's code let a rehearsal go on without a link. Pure. */

import { type Fault } from "../../components/ringrift/faults";
import { type Verdict } from "./links";

const bridged = (text: string): Verdict => ({ state: "bridged", text });

const stopping = (link: string, faults: readonly Fault[], how: Fault["stops"]): string =>
  faults
    .flatMap((fault) => (fault.link === link && fault.stops === how ? fault.id : []))
    .join(", ");

/**
 * Returns the verdict on a link that cannot work in this code, so that nobody waits for it.
 * @param followsBridge whether the link before it was bridged
 */
export function bridgeAtOnce(
  link: string,
  faults: readonly Fault[],
  followsBridge: boolean,
): Verdict | undefined {
  if (link === "promotion" && followsBridge) return bridged("no evaluation came before it");
  const ids = stopping(link, faults, "always");
  return ids === "" ? undefined : bridged(`it cannot work with ${ids}`);
}

/** Bridges a link whose time is over, if a known fault can have stopped it. A wrong result stays a failure. */
export function bridgeIfStalled(link: string, faults: readonly Fault[], verdict: Verdict): Verdict {
  const isExplained = verdict.state === "waiting" && stopping(link, faults, "sometimes") !== "";
  return isExplained ? bridged(verdict.text) : verdict;
}
