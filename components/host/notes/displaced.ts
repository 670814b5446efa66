import { type CopiesFact } from "../facts/transfers";

/** Names the files that a worker keeps because a copy from the leader has replaced them. They are no fault. */
export function displacedNotes({ displaced }: Pick<CopiesFact, "displaced"> = {}): string[] {
  if (!displaced) return [];
  const { files, paths } = displaced;
  const rest = files > paths.length ? ` and ${files - paths.length} more` : "";
  return [
    `data/displaced keeps what was newer here than on the leader: ${paths.join(", ")}${rest}`,
  ];
}
