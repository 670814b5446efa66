/** Builds the notices that say what an uninstall of the whole fleet leaves in the tailnet, and how to remove it. Pure. */

import { type Notice } from "../../../fleet/report/notice";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { listed } from "../access/text";
import { LIVE, type PolicyDecision } from "../decidePolicy";
import { markFor } from "../edit";
import { fleetPolicies } from "../otherFleets";
import { expectedPolicy } from "../plannedKeys";
import { type TailnetSurvey } from "../survey";
import { wayBackAdvice } from "../wayBack";
import { type TeamDevices } from "../run/teamDevices";
import { catchInvalidPolicy } from "./warnings";

const NO_CREDENTIALS =
  "the hosts' devices stay in the tailnet, because the stack has no credentials for Tailscale's API; delete them in the admin console";

const stays = (reason: string): Notice => ({ light: "green", reason, leftover: "stays" });

/** @param survey is null if the stack has no credentials for the API */
export function uninstallNotices(
  start: RunStart,
  end: RunEnd,
  team: TeamDevices,
  survey: TailnetSurvey | null,
  decision: PolicyDecision | null,
): Notice[] {
  const { config, previous } = start;
  if (config.state !== "absent") return [];
  if (!survey) return [stays(NO_CREDENTIALS)];
  const managesPolicy = config.tailnet?.policy.manage === true;
  const hasKeys = previous.tailnet.joinKeys.length + previous.tailnet.classKeys.length > 0;
  const needed = [survey.devices, managesPolicy && survey.policy, hasKeys && survey.keys];
  const [why] = needed.flatMap((result) => (result && "why" in result ? result.why : []));
  if (why)
    return [{ light: "green", reason: `the tailnet cannot be read: ${why}`, leftover: "failed" }];
  const policy = expectedPolicy(survey, decision);
  // The entries of a shard are those of the stack with the voters, which still needs them.
  if (!managesPolicy || policy === null || config.fromVoters) return [];
  return catchInvalidPolicy(() => [
    ...(start.partial.isPartial ? [] : describeEntries(policy, start)),
    ...describeWayBack(policy, start, end, team),
  ]).map(stays);
}

/** No run deletes the fleet's entries, because the team's devices, and its SSH to them, may depend on them by now. */
function describeEntries(policy: string, { plan: { fleetId } }: RunStart): string[] {
  const entries = fleetPolicies(policy, LIVE).find((one) => one.fleetId === fleetId);
  if (!entries) return [];
  const tags = Object.keys(entries.tagOwners).join(", ");
  return [
    `the fleet's part of ${LIVE} stays, because your machines may depend on it. Once none does, delete the entries whose comment begins with "${markFor(fleetId)}", and the tags ${tags}, in Tailscale's admin console`,
  ];
}

/** Gives the team's rule only when no host waits for its uninstall, because on a container it leads around the forwarder. */
function describeWayBack(
  policy: string,
  start: RunStart,
  end: RunEnd,
  team: TeamDevices,
): string[] {
  const devices = [...team.hosts.values()].map(({ peer }) => peer);
  const base = start.config.tailnet?.policy.base ?? null;
  const advice = wayBackAdvice(policy, start.plan, devices, base);
  if (advice === undefined) return [];
  const failed = [...end.tasks.values()].flatMap(({ name, facts }) =>
    facts?.release.current && end.mayStillRun(name) ? name : [],
  );
  const remaining = [...team.stillInstalled(), ...failed];
  const later = `the tailnet rule that your own scripts need is printed once these hosts are uninstalled or retired too: ${listed(remaining)}`;
  return [remaining.length === 0 ? advice : later];
}
