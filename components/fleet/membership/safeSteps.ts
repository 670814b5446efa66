/** Splits a change of voters that is unsafe in one run into lists that are each safe. Pure. */

import { leaderList } from "./lease";
import { planVoterChange, type Running, type WantedVoters } from "./voterChange";

/** Bounds the search, which only grows large where there is no answer. */
const MAX_TRIES = 2000;

/**
 * Returns the values of `p2p_voters`, one for each run and ending with the wanted one, or undefined if there are none.
 * @param wanted with the former voters' entries in the file, and every reachable host changeable
 */
export function safeSteps(running: Running, wanted: WantedVoters): string[][] | undefined {
  const seen = new Set<string>();
  let tries = 0;
  const search = (from: Running): string[][] | undefined => {
    for (const voters of candidates(leaderList(from), wanted.voters)) {
      if (seen.has(voters.join()) || ++tries > MAX_TRIES) continue;
      const step = withVoters(wanted, voters);
      const change = planVoterChange(from, step);
      if (change.kind === "unsafe") continue;
      if (voters.join() === wanted.voters.toSorted().join()) return [voters];
      if (change.waiting.length > 0) continue;
      seen.add(voters.join());
      const rest = search({ ...change.after, reached: step.effective });
      if (rest) return [voters, ...rest];
    }
    return undefined;
  };
  return search(running);
}

/** Returns what is wanted, but with another `p2p_voters`. */
export function withVoters(wanted: WantedVoters, voters: readonly string[]): WantedVoters {
  const isEffective = (name: string): boolean =>
    (wanted.voters.includes(name) ? wanted.effective : wanted.deployed).has(name);
  return { ...wanted, voters, effective: new Set(voters.filter(isEffective)) };
}

/**
 * Returns the lists that are closer to the goal: the goal itself, then those with one voter replaced, added or removed.
 */
function candidates(from: readonly string[], goal: readonly string[]): string[][] {
  const joining = goal.filter((name) => !from.includes(name));
  const shorter = from
    .filter((name) => !goal.includes(name))
    .map((leaving) => from.filter((name) => name !== leaving));
  return [
    goal,
    ...shorter.flatMap((rest) => joining.map((name) => [...rest, name])),
    ...joining.map((name) => [...from, name]),
    ...shorter,
  ].map((voters) => voters.toSorted());
}
