/** Resolves `--repository` and `--commit`, which say where the hosts get the daemon's code. */

import { spawnSync } from "node:child_process";
import { UsageError } from "../shared/terminal/usageError";

/** The value of `p2p:source`. */
export interface Source {
  readonly repository: string;
  readonly commit: string;
}

const COMMIT = /^[0-9a-f]{40}$/;
const SECONDS = 60;

/**
 * Returns the value for `p2p:source`, or undefined without a repository.
 * @param name a full commit ID, which is taken as it is; or a branch or tag, which the repository is asked for
 * @throws UsageError
 */
export function findSource(repository: string | undefined, name?: string): Source | undefined {
  if (repository === undefined) {
    if (name === undefined) return undefined;
    throw new UsageError("--commit needs --repository");
  }
  if (!/^[^-\s]\S*$/.test(repository))
    throw new UsageError("--repository: expected the address of a Git repository");
  if (/^https?:\/\/[^/]*@|:\/\/[^/]*:[^/]*@/.test(repository))
    throw new UsageError(
      "--repository: has a login, which would be written into the settings in clear",
      "leave it out, and set the address as a secret later: docs/network/proxies.md#private-repositories-indexes-and-mirrors",
    );
  const commit = name?.toLowerCase() ?? "";
  return { repository, commit: COMMIT.test(commit) ? commit : ask(repository, name ?? "HEAD") };
}

function ask(repository: string, name: string): string {
  // An annotated tag is an object of its own; `^{}` is its commit.
  const refs = [`refs/tags/${name}^{}`, `refs/tags/${name}`, `refs/heads/${name}`, name];
  const { error, status, stdout, stderr } = spawnSync(
    "git",
    ["ls-remote", "--", repository, ...refs],
    { encoding: "utf8", timeout: SECONDS * 1000 },
  );
  const hint =
    "--commit with a full ID of 40 digits works even if the repository cannot be reached";
  if (error || status !== 0)
    throw new UsageError(
      `cannot read ${repository}: ${error?.message ?? stderr.trim().split("\n")[0]}`,
      hint,
    );
  const lines = stdout.split("\n").map((line) => line.split("\t"));
  const [commit] = refs.flatMap((ref) => lines.find(([, one]) => one === ref)?.[0] ?? []);
  if (commit === undefined)
    throw new UsageError(`${repository} has no branch or tag ${JSON.stringify(name)}`, hint);
  return commit;
}
