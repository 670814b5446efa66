/**
 * Represents whether a policy allows a connection. The answer may depend on open questions that only Tailscale can
 * answer, such as a user's role. They are kept as text, so that access which depends on the same questions before and
 * after a change does not count as lost. Pure.
 */

/**
 * Access is allowed if all questions of any one inner list are answered with yes: `[[a, b], [c]]` means (a and b) or c.
 */
export type Access = readonly (readonly string[])[];

export const ALLOWED: Access = [[]];
export const DENIED: Access = [];

export const allowedIf = (isAllowed: boolean): Access => (isAllowed ? ALLOWED : DENIED);

/** Returns access that depends on one question. Its text has to complete the words "it is not known whether". */
export const dependsOn = (question: string): Access => [[question]];

export const isCertain = (access: Access): boolean =>
  access.some((questions) => questions.length === 0);

export function anyOf(accesses: readonly Access[]): Access {
  return accesses.some(isCertain) ? ALLOWED : accesses.flat();
}

export function bothOf(first: Access, second: Access): Access {
  return first.flatMap((some) => second.map((more) => [...some, ...more]));
}

/**
 * Returns undefined if no access is lost, an empty list if it is certainly lost, and otherwise the questions that
 * decide it.
 */
export function lossBetween(before: Access, after: Access): string[] | undefined {
  const lost = before.filter(
    (oldConditions) =>
      !after.some((newConditions) =>
        newConditions.every((question) => oldConditions.includes(question)),
      ),
  );
  return lost.length === 0 ? undefined : [...new Set([...lost, ...after].flat())].sort();
}
