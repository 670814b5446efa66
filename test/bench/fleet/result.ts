import { type Measured } from "./measure";

/** Our name among the contenders. */
export const OURS = "p2p-fleet";

/** All runs of one tool in one scenario. */
export interface Result {
  readonly hosts: number;
  /** The milliseconds that were added to the round trip between the controller and each host. @default 0 */
  readonly latency?: number;
  readonly scenario: string;
  readonly contender: string;
  readonly runs: readonly Measured[];
}
