/** Matches hosts with the patterns of `p2p:limit`, which may have `*` and `?`. An empty list means every host. */

export function matchesLimit(name: string, patterns: readonly string[]): boolean {
  return patterns.length === 0 || patterns.some((pattern) => toRegExp(pattern).test(name));
}

/** Returns the patterns that match no host, probably because of a typing error. */
export function uselessPatterns(patterns: readonly string[], names: readonly string[]): string[] {
  return patterns.filter((pattern) => !names.some((name) => toRegExp(pattern).test(name)));
}

function toRegExp(pattern: string): RegExp {
  const text = pattern
    .replace(/[^*?]+/g, RegExp.escape)
    .replaceAll("?", ".")
    .replaceAll("*", ".*");
  return new RegExp(`^${text}$`);
}

/** Splits host patterns as a person writes them: separated by commas or spaces. */
export function splitPatterns(text: string): string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}
