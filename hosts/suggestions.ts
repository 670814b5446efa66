/** Finds a similar known name for the hint "Did you mean …?". */

import { distance } from "fastest-levenshtein";
import { quote } from "./finding";

/** Returns a hint to spread into a report; empty if no name is similar. */
export type Suggest = (word: string) => { hint?: string };
/** Returns the known name that is most similar to a word, if any. */
export type FindNear = (word: string) => string | undefined;

/** Limit of comparisons per list and load: a file full of mistakes gets all findings, but not every suggestion. */
const MAX_COMPARISONS = 300_000;
const MAX_WORD = 100;
const MAX_AWAY = 3;

/**
 * @returns the nearest of the known names for a word, if it is at most a third of the word (and 3 letters) away;
 *   the first in the alphabet of those that are equally near
 */
export function findNearIn(known: Iterable<string>): FindNear {
  let byLength: Map<number, string[]> | undefined;
  let comparisons = 0;
  const find = (word: string): string | undefined => {
    if (word.length > MAX_WORD) return undefined;
    byLength ??= groupByLength(known);
    const wanted = word.toLowerCase();
    let best: string | undefined;
    let bestDistance = Math.max(1, Math.min(MAX_AWAY, Math.floor(word.length / 3))) + 1;
    for (let length = word.length - MAX_AWAY; length <= word.length + MAX_AWAY; length += 1) {
      for (const candidate of byLength.get(length) ?? []) {
        if (++comparisons > MAX_COMPARISONS) return undefined;
        if (candidate === word) continue;
        const away = distance(wanted, candidate.toLowerCase());
        const isFirst = best === undefined || candidate < best;
        if (away < bestDistance || (away === bestDistance && best !== undefined && isFirst))
          [best, bestDistance] = [candidate, away];
      }
    }
    return best;
  };
  // Cached, because hosts often have the same mistakes.
  const found = new Map<string, string | undefined>();
  return (word) => {
    if (!found.has(word)) found.set(word, find(word));
    return found.get(word);
  };
}

/** Returns a function that suggests one of the known names for a misspelt one. */
export function suggestFrom(known: Iterable<string>): Suggest {
  const findNear = findNearIn(known);
  return (word) => didYouMean(findNear(word));
}

export function didYouMean(name: string | undefined): { hint?: string } {
  return name === undefined ? {} : { hint: `Did you mean ${quote(name)}?` };
}

function groupByLength(words: Iterable<string>): Map<number, string[]> {
  const groups = new Map<number, string[]>();
  for (const word of words) {
    const group = groups.get(word.length);
    if (group) group.push(word);
    else groups.set(word.length, [word]);
  }
  return groups;
}
