import { type Measured } from "./measure";

/** All runs of one tool in one scenario. */
export interface Result {
  readonly hosts: number;
  readonly scenario: string;
  readonly contender: string;
  readonly runs: readonly Measured[];
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
}
