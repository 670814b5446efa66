/**
 * Distributes the tunnels' DNS names over Cloudflare Access applications, and decides which service tokens stay valid,
 * so that a rotation locks no host out.
 * Example: token 2 replaces token 1 while gpu-1 is unreachable. Both stay valid until a run finds token 2 on every
 * host.
 * Rules: components/features/tunnels/README.md
 */

import { type Groups } from "../../fleet/state/tunnels";

/** Cloudflare's limit of domains for one application. */
export const DOMAINS_PER_APPLICATION = 5;

/**
 * Distributes the names, five to an application. A name stays in its application, and a new one takes the first free
 * place, so that adding or removing a host changes one application only.
 */
export function groupNames(names: readonly string[], previous: Groups): Record<string, string[]> {
  const wanted = new Set(names);
  const placed = new Set<string>();
  const groups = new Map<number, string[]>();
  const numbered = Object.entries(previous)
    .filter(([key]) => /^[1-9]\d{0,3}$/.test(key))
    .sort(([a], [b]) => Number(a) - Number(b));
  for (const [key, members] of numbered) {
    const kept = [...new Set(members)]
      .filter((name) => wanted.has(name) && !placed.has(name))
      .slice(0, DOMAINS_PER_APPLICATION);
    for (const name of kept) placed.add(name);
    if (kept.length > 0) groups.set(Number(key), kept);
  }
  let number = 1;
  for (const name of [...wanted].filter((candidate) => !placed.has(candidate)).sort()) {
    while ((groups.get(number)?.length ?? 0) >= DOMAINS_PER_APPLICATION) number += 1;
    groups.getOrInsert(number, []).push(name);
  }
  return Object.fromEntries(
    [...groups].sort(([a], [b]) => a - b).map(([key, members]) => [String(key), members.sort()]),
  );
}

export interface ValidTokens {
  /** Generations of valid service tokens, ascending. */
  readonly generations: readonly number[];
  /** Hosts without the current token, sorted: old tokens stay valid for them. */
  readonly missing: readonly string[];
}

/**
 * Decides which tokens are valid. Old ones stay until every host has the current one; the next run removes them.
 * @param previous generations that were valid after the last finished run
 * @param hosts every host that gets the token; true if the probe found the current one there
 */
export function validTokens(
  wanted: number,
  previous: readonly number[],
  hosts: ReadonlyMap<string, boolean>,
  overlap: boolean,
): ValidTokens {
  const old = [...new Set(previous)].filter((generation) => generation !== wanted);
  const missing = [...hosts].flatMap(([name, hasIt]) => (hasIt ? [] : [name])).sort();
  if (old.length === 0 || !overlap) return { generations: [wanted], missing: [] };
  if (missing.length === 0) return { generations: [wanted], missing };
  return { generations: [...old, wanted].sort((a, b) => a - b), missing };
}
