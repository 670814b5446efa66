/** Decides whether a command has work to do on a host. The probe decides this, not Pulumi's state. */

import { type Drift, type DriftText } from "../../host/drift";
import { type Facts } from "../../host/facts";
import { findStorageProblem } from "../../host/facts/storage";
import { type ProbeResult } from "../../host/probe/types";
import { groupBy } from "../../shared/groupBy";
import { hold, type Waiting } from "./hold";
import { faultOf } from "./hostStep";
import { HOST_KEY_CHANGED, LIMITED, OTHER_FLEET, PROBE_OFF, UNREACHABLE, UNTRUSTED } from "./probe";

export type CommandDecision =
  /** No drift: the resource keeps its inputs. */
  | { readonly kind: "in-order" }
  /** There is drift. `nonce` gives the resource new inputs even if the same drift occurs again. */
  | {
      readonly kind: "needed";
      readonly drift: readonly Drift[];
      readonly nonce: string;
      /** The host has no Python: `up` installs it, and compares again. */
      readonly isTentative?: true;
    }
  | Waiting;

/**
 * Decides from a host's probe whether a command has to run.
 * @param isLimited true if the host is outside `p2p:limit`
 * @param nonce differs from the one in the resource's recorded inputs
 */
export function decideWork(
  probe: ProbeResult,
  isLimited: boolean,
  compare: (facts: Facts) => readonly Drift[],
  nonce: string,
): CommandDecision {
  const unusable = whyUnusable(probe);
  if (unusable) return unusable;
  const facts = factsOf(probe);
  const drift = facts ? compare(facts) : [];
  if (drift.length === 0) return { kind: "in-order" };
  if (isLimited) return hold(LIMITED, "held: outside p2p:limit");
  return { kind: "needed", drift, nonce, ...(facts?.python === null && { isTentative: true }) };
}

/** Returns the decision's nonce, or an empty text if there is no work. */
export function nonceOf(decision: CommandDecision): string {
  return decision.kind === "needed" ? decision.nonce : "";
}

/** Returns why nothing can be done on the host, or undefined if something can. */
function whyUnusable(probe: ProbeResult): Waiting | undefined {
  switch (probe.class) {
    case "ready":
      return undefined;
    case "degraded":
      if (probe.hasOtherOwner) return hold(OTHER_FLEET, probe.reason);
      // If there are facts, work can begin: `prepare` installs what is missing, such as Python.
      if (factsOf(probe)) return undefined;
      return { ...hold(UNREACHABLE, `degraded: ${probe.reason}`), fault: "degraded" };
    case "slow":
      return { ...hold(UNREACHABLE, `slow: ${probe.reason}`), fault: "slow" };
    case "untrusted":
      return hold(UNTRUSTED, `untrusted: ${probe.reason}`);
    case "unreachable": {
      if (probe.isAssumed) return hold(PROBE_OFF, probe.reason);
      const entry = probe.kind === "host-key-changed" ? HOST_KEY_CHANGED : UNREACHABLE;
      return { ...hold(entry, `unreachable: ${probe.reason}`), fault: faultOf(probe) };
    }
  }
}

/**
 * Returns the facts if they can be compared. Without root, firewall rules, secrets and port owners would look like
 * drift. With a hung mount, most facts are missing.
 */
export function factsOf(probe: ProbeResult | undefined): Facts | undefined {
  if (probe?.class === "ready") return probe.facts;
  const facts = probe?.class === "degraded" ? probe.facts : null;
  if (facts && findStorageProblem(facts, "hung")) return undefined;
  // Without Python this is not known yet.
  return facts && (facts.elevated || facts.python === null) ? facts : undefined;
}

/** Returns the facts of the hosts that have usable ones, by name. */
export function factsIn(probes: ReadonlyMap<string, ProbeResult>): Map<string, Facts> {
  return new Map(
    [...probes].flatMap(([name, probe]) => {
      const facts = factsOf(probe);
      return facts ? [[name, facts]] : [];
    }),
  );
}

/** A preview shows at most this many characters of edited lines for one command. */
const MAX_DETAIL_LENGTH = 2000;
/** The input of an `up` has fewer of them, because the state contains it twice. */
const MAX_STORED_LENGTH = 200;

/**
 * Words the drift as a preview shows it, such as `service: "failed: … → running"`, with as many edited lines as fit.
 * @param isStored true for the input of an `up`, which also has what is wanted, so that a missing thing is only called
 * `absent`
 */
export function describeDrift(
  drift: readonly DriftText[],
  isStored = false,
): Record<string, string | string[]> {
  let left = isStored ? MAX_STORED_LENGTH : MAX_DETAIL_LENGTH;
  const fitting = (detail: string): string[] => {
    const lines = detail.split("\n").map((line) => shortened(line, 200));
    const shown = lines.filter((line) => (left -= line.length + 4) >= 0);
    const dropped = lines.length - shown.length;
    return dropped === 0 ? shown : [...shown, `… ${dropped} more lines`];
  };
  return Object.fromEntries(
    groupBy(
      drift,
      ({ what }) => what,
      ([{ what }], faults) => {
        const [first = "", ...rest] = faults.flatMap(({ want, is, detail }) => [
          isStored && is === "absent" ? is : `${is} → ${want}`,
          ...(detail === undefined ? [] : fitting(detail)),
        ]);
        return [what, rest.length === 0 ? first : [first, ...rest]];
      },
    ),
  );
}

function shortened(line: string, length: number): string {
  return line.length <= length ? line : `${line.slice(0, length - 1)}…`;
}
