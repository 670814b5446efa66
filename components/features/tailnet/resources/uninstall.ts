/** Builds the notices that say what an uninstall of the whole fleet leaves in the tailnet, and how to remove it. Pure. */

import { type Notice } from "../../../fleet/conditions/notice";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { listed } from "../access/text";
import { LIVE, type PolicyDecision } from "../decidePolicy";
import { markFor } from "../edit";
import { type OwnedPolicy } from "../mergePolicy";
import { fleetsIn } from "../otherFleets";
import { expectedPolicy } from "../plannedKeys";
import { type TeamDevices } from "../run/teamDevices";
import { type TailnetSurvey } from "../survey";
import { wayBackAdvice } from "../wayBack";
import { catchInvalidPolicy } from "./warnings";

const NO_CREDENTIALS =
  "the hosts' devices stay in the tailnet, because the stack has no credentials for Tailscale's API; delete them in the admin console";

const stays = (reason: string): Notice => ({ light: "green", reason, leftover: "stays" });
const failure = (reason: string): Notice => ({ light: "green", reason, leftover: "failed" });

/** @param survey is null if the stack has no credentials for the API */
export function uninstallNotices(
  start: RunStart,
  end: RunEnd,
  team: TeamDevices,
  survey: TailnetSurvey | null,
  decision: PolicyDecision | null,
): Notice[] {
  const { config, plan, partial } = start;
  if (config.state !== "absent") return [];
  if (!survey) return [stays(NO_CREDENTIALS)];
  // The entries of a shard are those of the stack with the voters, which still needs them.
  const ownsPolicy = config.tailnet?.policy.manage === true && !config.fromVoters;
  const needsKeys = !config.tailnetAuthKey;
  const needed = [survey.devices, ownsPolicy && survey.policy, needsKeys && survey.keys];
  const [why] = needed.flatMap((result) => (result && "why" in result ? result.why : []));
  if (why) return [failure(`the tailnet cannot be read: ${why}`)];
  const policy = ownsPolicy ? expectedPolicy(survey, decision) : null;
  if (policy === null) return [];
  const fleets = partial.isPartial ? [] : fleetsIn({ policy: { value: policy } });
  const entries = fleets.find(({ fleetId }) => fleetId === plan.fleetId);
  if (decision?.kind === "held" && entries?.tests.length)
    return [failure(`the fleet's tests stay in the policy, because ${decision.why}`)];
  const wayBack = catchInvalidPolicy(() => describeWayBack(policy, start, end, team));
  return [...(entries ? [entriesNotice(entries)] : []), ...wayBack.map(stays)];
}

/** Says how to delete the fleet's policy entries. No run does that, as the team's devices and SSH may depend on them. */
function entriesNotice({ fleetId, tagOwners }: OwnedPolicy): Notice {
  const tags = Object.keys(tagOwners).join(", ");
  const reason = `the fleet's part of ${LIVE} stays, because your machines may depend on it. Once none does, delete the entries whose comment begins with "${markFor(fleetId)}" in Tailscale's admin console, and those of these tags that your own rules and scripts do not use: ${tags}`;
  return { ...stays(reason), isOnlyForDestroy: true };
}

/** Gives the rule that the team's scripts need, once all hosts are uninstalled. Earlier, it could bypass a forwarder. */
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
