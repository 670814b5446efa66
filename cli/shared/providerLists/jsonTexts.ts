/** Parses several JSON texts in a row, such as pages and regions from one pipe. */

import { UsageError } from "../terminal/usageError";

/**
 * Returns the value of each JSON text.
 * @throws UsageError if there is none, or anything else
 */
export function parseJsonTexts(text: string, place: string): unknown[] {
  const trimmed = text.trim();
  // Vast.ai's client prints nothing and exits with 0 when it is refused.
  if (trimmed === "")
    throw new UsageError(
      `${place} is empty, not a list of machines`,
      "the provider's command probably failed: check its API key and its messages",
    );
  try {
    return split(trimmed).map((part) => JSON.parse(part) as unknown);
  } catch {
    // The text may contain secrets, so no part of it is shown.
    const kind = /^<(!doctype|html|\?xml)/i.test(trimmed) ? "an HTML page" : "no JSON";
    throw new UsageError(
      `${place} is ${kind}, not a list of machines`,
      "run the provider's command alone and look at what it prints",
    );
  }
}

/** Splits after each complete value; a text without brackets is one part. */
function split(text: string): string[] {
  const parts: string[] = [];
  let [start, depth] = [0, 0];
  let isInText = false;
  for (const { 0: found, index } of text.matchAll(/\\.|["[\]{}]/g)) {
    if (found === '"') isInText = !isInText;
    if (isInText || !"[]{}".includes(found)) continue;
    depth += "[{".includes(found) ? 1 : -1;
    if (depth > 0) continue;
    parts.push(text.slice(start, index + 1));
    start = index + 1;
  }
  const rest = text.slice(start);
  return rest.trim() === "" ? parts : [...parts, rest];
}
