/** Finds a similar known name for the hint "Did you mean …?". */

import { distance } from "fastest-levenshtein";
import { quote } from "./finding";

/** Returns a hint to spread into a report; empty if no name is similar. */
export type Suggest = (word: string) => { hint?: string };
/** Returns the known name that is most similar to a word, if any. */
export type FindNear = (word: string) => string | undefined;

/**
 * Caps the work of one lookup function. A file full of mistakes still gets all findings, but some lack a suggestion.
 */
const MAX_COMPARISONS = 300_000;
const MAX_WORD_LENGTH = 100;
const MAX_DISTANCE = 3;

/**
 * Returns a function that finds the known name closest to a word. The edit distance may be a third of the word's
 * length, but at least 1 and at most 3. On a tie, the name that sorts first wins.
 */
export function findNearIn(known: Iterable<string>): FindNear {
  let byLength: Map<number, string[]> | undefined;
  let comparisons = 0;
  const find = (word: string): string | undefined => {
    if (word.length > MAX_WORD_LENGTH) return undefined;
    byLength ??= Map.groupBy(known, ({ length }) => length);
    const wanted = word.toLowerCase();
    let best: string | undefined;
    let bestDistance = Math.max(1, Math.min(MAX_DISTANCE, Math.floor(word.length / 3))) + 1;
    for (
      let length = word.length - MAX_DISTANCE;
      length <= word.length + MAX_DISTANCE;
      length += 1
    ) {
      for (const candidate of byLength.get(length) ?? []) {
        if (++comparisons > MAX_COMPARISONS) return undefined;
        if (candidate === word) continue;
        const editDistance = distance(wanted, candidate.toLowerCase());
        const winsTie = editDistance === bestDistance && best !== undefined && candidate < best;
        if (editDistance < bestDistance || winsTie)
          [best, bestDistance] = [candidate, editDistance];
      }
    }
    return best;
  };
  // Cached, because hosts often have the same mistakes.
  const cache = new Map<string, string | undefined>();
  return (word) => cache.getOrInsertComputed(word, find);
}

/** Returns a function that suggests one of the known names for a misspelt one. */
export function suggestFrom(known: Iterable<string>): Suggest {
  const findNear = findNearIn(known);
  return (word) => didYouMean(findNear(word));
}

export function didYouMean(name: string | undefined): { hint?: string } {
  return name === undefined ? {} : { hint: `Did you mean ${quote(name)}?` };
}
