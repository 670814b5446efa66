/** Warns in a preview of a commit that builds on one which a rollback has taken back. */

import { commitsGained, FULL_ID } from "../../shared/gitClone";
import { type RunEnd, type RunStart } from "../run/hooks";
import { isUnattended } from "../settings/unattended";

const short = (commit: string): string => commit.slice(0, 7);

/** The withdrawn commit itself gets no warning here, because each host's own note says that. */
export async function withdrawnCodeWarnings(
  { config: { source, logins, state } }: RunStart,
  { runDeploy }: RunEnd,
): Promise<string[]> {
  const history = runDeploy?.earlier.fleet;
  const running = history?.last?.to.commit;
  if (!source || state === "absent" || isUnattended() || !history || !running) return [];
  const { repository, commit } = source;
  if (history.isSameCode(running, commit) || history.isWithdrawnCode(commit)) return [];
  // Hosts have reported these commits, so git gets them only if they are IDs.
  const withdrawn = [...new Set(history.all.flatMap(({ from }) => from.commit ?? []))].filter(
    (one) => FULL_ID.test(one) && FULL_ID.test(running) && history.isWithdrawnCode(one),
  );
  if (withdrawn.length === 0) return [];
  const login = logins?.find(({ setting }) => setting === "source.repository");
  const gained = await commitsGained(repository, { from: running, to: commit }, withdrawn, login);
  const effect = "up would undo the rollback, unless a later commit fixes or reverts it";
  if (gained)
    return gained.map(
      (one) => `commit ${short(commit)} contains ${short(one)}, which was rolled back: ${effect}`,
    );
  const last = history.last?.from.commit ?? "";
  if (!withdrawn.includes(last)) return [];
  return [
    `this machine cannot read whether commit ${short(commit)} contains ${short(last)}, which was rolled back. If it does, ${effect}`,
  ];
}
