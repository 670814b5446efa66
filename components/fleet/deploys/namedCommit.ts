/**
 * Tells the program which commit `fleet deploy` ships, and which its user has typed. Only the latter may ship although it was
 * rolled back.
 */

const NAMED_VARIABLE = "FLEET_NAMED_REF";
const DEPLOYED_VARIABLE = "FLEET_DEPLOYED_COMMIT";

async function withVariable<T>(name: string, value: string, work: () => Promise<T>): Promise<T> {
  process.env[name] = value;
  try {
    return await work();
  } finally {
    delete process.env[name];
  }
}

/** Lets the runs of `work` know the ref. */
export const withNamedRef = <T>(ref: string | undefined, work: () => Promise<T>): Promise<T> =>
  withVariable(NAMED_VARIABLE, ref ?? "", work);

/** Lets the runs of `work` know the commit that the ref, or the head of the main branch, has turned out to be. */
export const withDeployedCommit = <T>(commit: string, work: () => Promise<T>): Promise<T> =>
  withVariable(DEPLOYED_VARIABLE, commit, work);

/** Returns whether `fleet deploy` ships this commit. Its run that confirms the old pin does not. */
export const isDeployedCommit = (commit: string | null): boolean =>
  process.env[DEPLOYED_VARIABLE] === commit || isNamedCommit(commit);

/** Returns whether the user has typed this commit's ID, or its beginning. A branch may point to it unnoticed. */
export function isNamedCommit(commit: string | null): boolean {
  const ref = process.env[NAMED_VARIABLE]?.toLowerCase() ?? "";
  return ref.length >= 4 && commit?.startsWith(ref) === true;
}
