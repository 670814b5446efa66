const [MINUTE, HOUR, DAY] = [60, 3600, 86_400];

interface AgeOptions {
  readonly isEstimate?: boolean;
  /** Writes `3 h 5 min`, for something whose end the reader waits for. */
  readonly isDetailed?: boolean;
}

/** Formats an age, rounded down: `45 s`, `90 min`, `3 h` or `2 days`. An unknown age is `-`. */
export function describeAge(seconds: number | null, options: AgeOptions = {}): string {
  if (seconds === null) return "-";
  const { isEstimate = false, isDetailed = false } = options;
  const whole = (unit: number): string => `${isEstimate ? "~" : ""}${Math.floor(seconds / unit)}`;
  if (seconds < MINUTE) return `${whole(1)} s`;
  if (seconds < (isDetailed ? 1 : 2) * HOUR) return `${whole(MINUTE)} min`;
  if (seconds >= 2 * DAY) return `${whole(DAY)} days`;
  const minutes = isDetailed ? ` ${Math.floor((seconds % HOUR) / MINUTE)} min` : "";
  return `${whole(HOUR)} h${minutes}`;
}
