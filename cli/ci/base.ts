/** Finds the commit that a pull request's changes are compared with. */

import { readFileSync } from "node:fs";
import { findCommit, git } from "../shared/comparison/commit";

/** Returns the commit; null if this clone does not have it, and undefined outside a pull request. */
export function baseOfRequest(env: NodeJS.ProcessEnv): string | null | undefined {
  // GitLab sets the first only where it has merged the request into the target branch.
  const atGitLab =
    env["CI_MERGE_REQUEST_TARGET_BRANCH_SHA"] || env["CI_MERGE_REQUEST_DIFF_BASE_SHA"];
  if (atGitLab) return findCommit(atGitLab) ?? null;
  if (env["GITHUB_EVENT_NAME"] !== "pull_request") return undefined;
  const { base, head } = requestIn(env["GITHUB_EVENT_PATH"]);
  // GitHub checks out a merge of the request into the base branch, which may have moved since the event.
  const merged = findCommit("HEAD^2");
  if (merged !== undefined && merged === (head?.sha ?? merged)) return findCommit("HEAD^1");
  const target = findCommit(base?.sha ?? "") ?? findCommit(`origin/${env["GITHUB_BASE_REF"]}`);
  return target === undefined ? null : (git("merge-base", target, "HEAD") ?? target);
}

type Request = Partial<Record<"base" | "head", { readonly sha?: string }>>;

function requestIn(eventFile = ""): Request {
  try {
    return (
      (JSON.parse(readFileSync(eventFile, "utf8")) as { pull_request?: Request }).pull_request ?? {}
    );
  } catch {
    return {};
  }
}
