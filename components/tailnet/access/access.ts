/**
 * Describes whether something is allowed, where the answer may depend on what only Tailscale knows, such as a user's
 * role. Keeping those questions, in place of a plain "maybe", shows that an unchanged rule takes nothing away. Pure.
 */

/** Lists alternatives. Each has the questions that must all be answered with yes. */
export type Access = readonly (readonly string[])[];

export const ALLOWED: Access = [[]];
export const DENIED: Access = [];

export const allowedIf = (isAllowed: boolean): Access => (isAllowed ? ALLOWED : DENIED);

/** @param question completes the words "it is not known whether" */
export const dependsOn = (question: string): Access => [[question]];

export const isCertain = (access: Access): boolean =>
  access.some((questions) => questions.length === 0);

export function anyOf(accesses: readonly Access[]): Access {
  return accesses.some(isCertain) ? ALLOWED : accesses.flat();
}

export function bothOf(first: Access, second: Access): Access {
  return first.flatMap((some) => second.map((more) => [...some, ...more]));
}

/** Returns undefined if nothing is lost. Otherwise it returns the open questions, of which a certain loss has none. */
export function lossBetween(before: Access, after: Access): string[] | undefined {
  const lost = before.filter(
    (given) => !after.some((asked) => asked.every((question) => given.includes(question))),
  );
  return lost.length === 0 ? undefined : [...new Set([...lost, ...after].flat())].sort();
}
