import { type Measured } from "./measure";

/** Our name among the contenders. */
export const OURS = "p2p-fleet";

/** All runs of one tool in one scenario. */
export interface Result {
  readonly hosts: number;
  readonly scenario: string;
  readonly contender: string;
  readonly runs: readonly Measured[];
}
