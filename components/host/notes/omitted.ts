/** Says which parts of a host's facts were left out for their size. */
export const omittedNotes = (omitted: readonly string[] | undefined): string[] =>
  omitted?.length ? [`its report is too long, and lacks: ${omitted.join(", ")}`] : [];
