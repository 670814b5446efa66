import { type CopiesFact, namePaths } from "../facts/transfers";

/** Names the files that a worker keeps because a copy from the leader has replaced them. They are no fault. */
export function displacedNotes({ displaced }: Pick<CopiesFact, "displaced"> = {}): string[] {
  if (!displaced) return [];
  return [
    `data/displaced keeps files that may be newer than the leader's, which have replaced them: ${namePaths(displaced)}`,
  ];
}
