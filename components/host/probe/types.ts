/** Defines what a probe is asked, and what it answers. */

import { type Connection } from "../../../hosts/plan/types";
import { type TimeLimits } from "../../ssh/budget";
import { type UnreachableKind, type KeyFault } from "../../ssh/failure";
import { type Facts } from "../facts";
import { type FactsRequest } from "../spec";

export interface ProbeTarget {
  readonly name: string;
  readonly connection: Connection;
  readonly request: FactsRequest;
}

export type ProbeResult =
  /** All facts are known. */
  | { readonly class: "ready"; readonly facts: Facts; readonly milliseconds: number }
  /** The login worked, but changes are not possible, for example without root. There may be facts. */
  | {
      readonly class: "degraded";
      readonly facts: Facts | null;
      /** Is set if the host belongs to another fleet. */
      readonly hasOtherOwner?: true;
      readonly reason: string;
      readonly milliseconds: number;
    }
  /** The host kept responding but did not finish in time: it is busy. */
  | { readonly class: "slow"; readonly reason: string; readonly milliseconds: number }
  /** No host key is pinned, so no login was tried. */
  | { readonly class: "untrusted"; readonly reason: string }
  | {
      readonly class: "unreachable";
      readonly kind: UnreachableKind;
      /** True if the host was not asked at all. */
      readonly isAssumed?: true;
      readonly keyFault?: KeyFault;
      readonly reason: string;
      readonly milliseconds: number;
    };

export interface ProbeOptions extends TimeLimits {
  /** At most this many scripts run at the same time. @default 64 */
  readonly parallel?: number;
  /** Is called after each host, to show progress. */
  readonly onResult?: (name: string, result: ProbeResult) => void;
}

/**
 * Probes hosts during the run. Those that do not answer are left out.
 * @param scope `daemon` asks only for `service`, `port`, `health`, `status` and `paths`, which costs a host far less
 */
export type ProbeAgain = (
  names: readonly string[],
  scope?: "daemon",
) => Promise<ReadonlyMap<string, Facts>>;

/** Returns the same target without the GPU check, which repeated probes do not need. */
export function withoutGpuCheck(target: ProbeTarget): ProbeTarget {
  return { ...target, request: { ...target.request, gpus: undefined } };
}

/** Returns the same target for a probe that asks only about the daemon and its contact with its peers. */
export function daemonOnly(target: ProbeTarget): ProbeTarget {
  return { ...target, request: { ...withoutGpuCheck(target).request, daemonOnly: true } };
}
