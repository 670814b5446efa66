/**
 * `fleet deploy` pins its commit only in the checkout that it runs in. This recognizes another checkout, which would take
 * that deploy back without anybody having asked for it.
 * Example: Ada has deployed C, and has not pushed. CI still pins B, and its file has never had C, so its run holds B.
 * Rules: components/fleet/deploys/README.md#held-releases
 */

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { basename, dirname } from "node:path";
import { type Deploys } from "../../fleet/deploys/deploys";
import { pinStateOf } from "../../fleet/deploys/pinState";
import { type FleetConfig } from "../../fleet/run/fleetConfig";
import { stackFileOf } from "../../fleet/settings/fileMistakes";
import { isCommitId } from "../../host/facts/deploys";
import { ownPin } from "../../shared/pulumiFiles/ownSetting";

const GIT_MILLISECONDS = 60_000;

/** Returns the commit of the `fleet deploy` that this checkout has not heard of, if its own pin would undo that. */
export function unseenDeploy(
  { source, origin, fromVoters }: FleetConfig,
  stack: string,
  deploys: Deploys,
): string | undefined {
  const { fleet } = deploys;
  const deployed = fleet.lastOfVoters?.to.commit;
  if (!source || !origin.isOfStack || fromVoters || !fleet.isPinnedByCommand) return undefined;
  if (!isCommitId(deployed) || pinStateOf(source.commit, deploys) !== "replaced") return undefined;
  const file = stackFileOf(origin.directory, stack);
  if (!existsSync(file) || ownPin(readFileSync(file, "utf8"))?.toLowerCase() !== source.commit)
    return undefined;
  return mayHaveHad(realpathSync(file), fleet.equalTo(deployed).filter(isCommitId))
    ? undefined
    : deployed;
}

/** Returns whether the file's history in the checked-out branch has one of the commits. A shallow clone cannot tell. */
function mayHaveHad(file: string, commits: readonly string[]): boolean {
  const git = (...words: string[]): string =>
    spawnSync("git", words, {
      cwd: dirname(file),
      encoding: "utf8",
      timeout: GIT_MILLISECONDS,
    }).stdout?.trim() ?? "";
  if (git("rev-parse", "--is-shallow-repository") === "true") return true;
  // Without `--full-history`, git would skip a merged branch whose edits cancel out. `-m` also reads what merges resolve.
  const options = [
    "-1",
    "--format=%H",
    "--no-patch",
    "--no-show-signature",
    "--full-history",
    "-m",
    "-i",
  ];
  const search = `-G${commits.join("|")}`;
  return git("log", ...options, search, "HEAD", "--", `:(literal)${basename(file)}`) !== "";
}
