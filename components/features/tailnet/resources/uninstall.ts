/** Builds the notice with which an uninstall hands the tailnet's policy back to the team. Pure. */

import { type Notice } from "../../../fleet/report/notice";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { listed } from "../access/text";
import { wayBackAdvice } from "../wayBack";
import { type TeamDevices } from "../run/teamDevices";
import { catchInvalidPolicy } from "./warnings";

/**
 * Gives the rule only when no daemon of ours is left, because on a container it would lead around the forwarder.
 * @param policy is the text after the run, or null if the stack does not manage it
 */
export function uninstallNotices(
  { config, plan }: RunStart,
  end: RunEnd,
  team: TeamDevices,
  policy: string | null,
): Notice[] {
  if (config.state !== "absent" || policy === null) return [];
  const failed = [...end.tasks.values()].flatMap(({ name, facts }) =>
    facts?.release.current && end.mayStillRun(name) ? name : [],
  );
  const remaining = [...team.stillInstalled(), ...failed];
  const later = `the tailnet rule that your own scripts need is printed once these hosts are uninstalled or retired too: ${listed(remaining)}`;
  const devices = [...team.hosts.values()].map(({ peer }) => peer);
  return catchInvalidPolicy(() => {
    const advice = wayBackAdvice(policy, plan, devices, config.tailnet?.policy.base ?? null);
    return advice === undefined ? [] : [remaining.length === 0 ? advice : later];
  }).map((reason) => ({ light: "green", reason }));
}
