/** Result of a probe. */

import { type Connection } from "../../../hosts/plan/types";
import { type Facts } from "../facts";
import { type FactsRequest } from "../spec";

export interface ProbeTarget {
  readonly name: string;
  readonly connection: Connection;
  readonly request: FactsRequest;
}

/** The stage at which a login failed. */
export type UnreachableKind =
  | "unresolved"
  | "refused"
  | "timed-out"
  | "stalled"
  | "login-refused"
  | "host-key-changed"
  | "closed";

export type ProbeResult =
  /** All facts are known. */
  | { readonly class: "ready"; readonly facts: Facts; readonly milliseconds: number }
  /** Logged in, but changes are not possible, for example without root; with facts if there are any. */
  | {
      readonly class: "degraded";
      readonly facts: Facts | null;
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
      readonly reason: string;
      readonly milliseconds: number;
    };

export interface TimeLimits {
  /** Milliseconds from the dial for a host that does not respond. @default 10000 */
  readonly deadline?: number;
  /** Milliseconds for a host that keeps responding, such as a busy one; at least `deadline`. @default 120000 */
  readonly longest?: number;
}

export interface ProbeOptions extends TimeLimits {
  /** Concurrent scripts. @default 64 */
  readonly parallel?: number;
  /** Called after each host, for progress. */
  readonly onResult?: (name: string, result: ProbeResult) => void;
}
