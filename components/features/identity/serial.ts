/** The serial of the list of nodes. Forwarders take a list from a voter only if its serial is higher than theirs. Pure. */

export interface ReportedSerial {
  readonly serial: number;
  readonly isVoter: boolean;
}

/** Seconds by which the clock of an earlier run may have been ahead. */
const MAX_CLOCK_ERROR = 366 * 86_400;

/**
 * Returns the list's serial. A changed list gets the current time, so it outranks every earlier list, even one whose
 * run left no outputs, or reached only hosts that are unreachable now.
 * @param digest of the list without its serial
 * @param reported the serials that hosts use
 * @param now seconds since 1970
 * @param usesPlan a changed list gets the next number, because preview and update have to agree on it
 */
export function decideSerial(
  digest: string,
  last: { readonly digest: string; readonly serial: number } | undefined,
  reported: readonly ReportedSerial[],
  now: number,
  usesPlan = false,
): number {
  // Otherwise a host could report the largest number, and no later list would count.
  const credible = reported.filter(
    ({ serial, isVoter }) => serial <= now + (isVoter ? MAX_CLOCK_ERROR : 0),
  );
  const highest = Math.max(last?.serial ?? 0, ...credible.map(({ serial }) => serial));
  const isCurrent = last?.digest === digest && last.serial === highest;
  return isCurrent ? highest : Math.max(highest + 1, usesPlan ? 0 : now);
}
