import * as pulumi from "@pulumi/pulumi";
import { lacksCommit } from "../../../shared/gitClone";
import { condition } from "../../conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../conditions/notice";
import { byHand } from "../../conditions/step";
import { type RunEnd, type RunStart } from "../../run/hooks";
import { isUnattended } from "../../settings/unattended";

const COMMIT_MISSING = condition({
  code: "commit-missing",
  light: "yellow",
  text: "The repository lacks the pinned commit.",
  remedy: "push it, or correct p2p:source",
  step: () => ({ ...byHand("Push the commit of p2p:source, or correct its ID"), urgency: "code" }),
});

/** Warns in a preview of a commit that hosts would have to fetch, and that the repository does not have. */
export async function missingCommitNotices(
  { config: { source, logins, state } }: RunStart,
  { tasks }: RunEnd,
): Promise<Notice[]> {
  if (!source || state === "absent" || !pulumi.runtime.isDryRun() || isUnattended()) return [];
  const { repository, commit } = source;
  const isFetched = [...tasks.values()].some(
    ({ facts, prepare: { spec } }) =>
      facts && spec.state === "present" && spec.source && facts.source?.commit !== commit,
  );
  const login = logins?.find(({ setting }) => setting === "source.repository");
  if (!isFetched || !(await lacksCommit(repository, commit, login))) return [];
  const reason = `the repository of p2p:source does not have the commit ${commit.slice(0, 12)}, so hosts cannot fetch it`;
  return [withAdvice(notice(COMMIT_MISSING, reason), ": push it, or correct the ID")];
}
