/** Tells the program which commit the user of `fleet deploy` has typed. Only that may ship although it was rolled back. */

const NAMED_VARIABLE = "FLEET_NAMED_REF";

/** Lets the runs of `work` know the ref. */
export async function withNamedRef<T>(ref: string | undefined, work: () => Promise<T>): Promise<T> {
  process.env[NAMED_VARIABLE] = ref ?? "";
  try {
    return await work();
  } finally {
    delete process.env[NAMED_VARIABLE];
  }
}

/** Returns whether the user has typed this commit's ID, or its beginning. A branch may point to it unnoticed. */
export function isNamedCommit(commit: string | null): boolean {
  const ref = process.env[NAMED_VARIABLE]?.toLowerCase() ?? "";
  return ref.length >= 4 && commit?.startsWith(ref) === true;
}
