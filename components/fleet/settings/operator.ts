/** Finds out who runs this command, for the hosts' record of releases. */

import { spawnSync } from "node:child_process";
import { userInfo } from "node:os";
import { clean } from "../../shared/untrusted";
import { isUnattended } from "./unattended";

const CI_ACTORS = ["GITHUB_TRIGGERING_ACTOR", "GITHUB_ACTOR", "GITLAB_USER_LOGIN"];
const MAX_NAME_LENGTH = 64;

/** Returns the name of CI's actor, or else git's user, or else the login name. */
export function operatorName(environment: NodeJS.ProcessEnv = process.env): string {
  if (isUnattended(environment)) return "fleet repair";
  const actor = CI_ACTORS.map((name) => environment[name]).find(Boolean);
  const name = actor ?? (gitUser(environment) || (loginName() ?? "unknown"));
  return clean(name).replace(/\s+/g, " ").slice(0, MAX_NAME_LENGTH);
}

/** Returns git's user name, which is empty without git, or without a configured user. */
function gitUser(env: NodeJS.ProcessEnv): string {
  const git = spawnSync("git", ["config", "user.name"], { encoding: "utf8", env, timeout: 5000 });
  return git.status === 0 ? git.stdout.trim() : "";
}

export function loginName(): string | undefined {
  try {
    return userInfo().username;
  } catch {
    // A container may run as a user ID that has no name.
    return undefined;
  }
}
