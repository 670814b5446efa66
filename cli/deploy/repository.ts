/** Asks the daemon's repository for a commit, and for what lies between it and those that run. */

import { tokensIn, withoutTokens } from "../../components/host/urlCredentials";
import { Clone, FULL_ID, type GitRunner } from "../../components/shared/gitClone";
import { singleLine } from "../../components/shared/untrusted";
import { encodeLogin, maskLogins, splitLogins } from "../../hosts/logins";
import { type RepositoryAddress } from "../shared/stack/sourcePin";
import { foreground } from "../shared/terminal/foreground";
import { UsageError } from "../shared/terminal/usageError";
import { causeIn, isRefusal, refusedToken } from "./gitToken";

export interface TargetCommit {
  readonly commit: string;
  /** The branch or tag; null for a commit's ID. */
  readonly name: string | null;
}

/** Has each commit as its short ID and its subject, newest first. */
export interface Between {
  readonly added: readonly string[];
  readonly dropped: readonly string[];
}

/** Compares the target with another commit, and returns null if the repository cannot tell. */
export type Compare = (commit: string) => Promise<Between | null>;

/**
 * Finds the commit that a ref names, and keeps a clone for comparisons while `work` runs.
 * @param ref undefined means the head of the main branch
 * @throws UsageError
 */
export async function withTarget<T>(
  { address, isEncrypted }: RepositoryAddress,
  ref: string | undefined,
  work: (target: TargetCommit, compare: Compare) => Promise<T>,
): Promise<T> {
  if (ref !== undefined && !/^[^-^\s]\S*$/.test(ref))
    throw new UsageError(`expected a branch, a tag or a commit's ID, got ${JSON.stringify(ref)}`);
  const { text, logins } = splitLogins(encodeLogin(address));
  using clone = new Clone(text, logins[0], gitOnTerminal);
  try {
    const failure = await clone.create();
    if (failure === undefined) {
      const target = await targetIn(clone, ref);
      return await work(target, (commit) => between(clone, commit, target.commit));
    }
    const token = isRefusal(failure) ? refusedToken(logins.length > 0) : undefined;
    // The hosts may have the commit already, or reach a repository that this machine does not.
    if (ref !== undefined && FULL_ID.test(ref)) {
      if (token) process.stderr.write(`warning: ${token.problem}; ${token.remedy}\n`);
      return await work({ commit: ref.toLowerCase(), name: null }, () => Promise.resolve(null));
    }
    if (token)
      throw new UsageError(`${token.problem}: cannot read ${clone.url}: ${failure}`, token.remedy);
    throw new UsageError(
      `cannot read ${clone.url}: ${failure}`,
      "give the commit's full ID of 40 digits, which works even if the repository cannot be reached",
    );
  } catch (error) {
    if (!isEncrypted || !(error instanceof UsageError)) throw error;
    throw new UsageError(
      withoutTokens(error.message, tokensIn(text, logins.length > 0)),
      error.hint,
    );
  }
}

/** Matches what a checkout puts before the name of a remote branch. The repository itself has no such names. */
const REMOTE = /^((refs\/)?remotes\/)?origin\/(?=\w)/;

async function targetIn(clone: Clone, ref: string | undefined): Promise<TargetCommit> {
  if (ref === undefined) {
    const commit = await clone.commitOf("HEAD");
    if (commit !== undefined) return { commit, name: singleLine(await clone.mainBranch()) };
    throw new UsageError(
      `${clone.url} has no main branch`,
      "name a branch: npx fleet deploy BRANCH",
    );
  }
  const meanings = await meaningsOf(clone, ref);
  if (meanings.size > 1) {
    const choices = [...meanings].map(([id, spelling]) => `${spelling} for ${id.slice(0, 7)}`);
    throw new UsageError(
      `${JSON.stringify(ref)} is ambiguous: it names ${meanings.size} commits of ${clone.url}`,
      `say which one you mean: ${singleLine(choices.join(", or "))}`,
    );
  }
  const [commit = await clone.commitOf(ref)] = meanings.keys();
  if (commit === undefined)
    throw new UsageError(
      `${clone.url} has no branch, tag or commit ${JSON.stringify(ref)}`,
      "check the name, or push it first: hosts fetch from there",
    );
  const name = singleLine(ref.replace(REMOTE, ""));
  return { commit, name: commit.startsWith(name.toLowerCase()) ? null : name };
}

/**
 * Maps each commit that a ref can mean to a spelling that means only that one. Git itself would take a tag before a
 * branch, and both before a shortened ID. The ref may go on with steps, such as `~2`.
 */
async function meaningsOf(clone: Clone, ref: string): Promise<Map<string, string>> {
  const [, name = ref, steps = ""] = /^([^~^]+)(.*)$/.exec(ref) ?? [];
  if (FULL_ID.test(name)) return new Map();
  const branch = name.replace(REMOTE, "");
  const inCheckout = branch === name ? [] : [branch === "HEAD" ? branch : `refs/heads/${branch}`];
  const names = /^(refs\/|HEAD$)/.test(name)
    ? [name]
    : ["heads/", "tags/", ""].map((kind) => `refs/${kind}${name}`);
  const meanings = new Map<string, string>();
  for (const one of [...names, ...inCheckout, ...(await clone.commitsStartingWith(name))]) {
    const commit = await clone.commitOf(one + steps);
    if (commit !== undefined && !meanings.has(commit)) meanings.set(commit, one + steps);
  }
  return meanings;
}

async function between(clone: Clone, from: string, to: string): Promise<Between | null> {
  // A host has reported `from`, so git gets it only if it is an ID.
  if (!FULL_ID.test(from) || (await clone.commitOf(from)) === undefined) return null;
  const [added, dropped] = [await clone.log(from, to), await clone.log(to, from)];
  return added && dropped ? { added, dropped } : null;
}

/** Runs git so that it can ask the user for a login. */
const gitOnTerminal: GitRunner = async (args, env) => {
  const printed = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const code = await foreground(["git", ...args], {
    // A refused token is recognized by git's English words.
    env: { ...env, LC_ALL: "C" },
    print: (stream, text) => printed[stream].push(text),
  }).catch((error: Error) => {
    printed.stderr.push(Buffer.from(`git cannot be started (${error.message})`));
    return 1;
  });
  if (code === 130 || code === 143) throw new UsageError("interrupted; nothing was changed");
  const output = Buffer.concat(printed.stdout).toString();
  if (code === 0) return { output };
  const reason = maskLogins(causeIn(Buffer.concat(printed.stderr).toString()));
  return { output, failure: singleLine(reason).replace(/^fatal: /, "") };
};
