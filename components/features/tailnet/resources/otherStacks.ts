/**
 * Several stacks may share one tailnet. This keeps a run from writing another stack's policy entries, keys and
 * settings.
 * Example: a stack has lost its state, and none of its hosts answers. The entries with its fleet ID may be another
 * stack's, so the run writes neither the policy nor keys.
 * Rules: components/features/tailnet/ownership/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { deployedHosts } from "../../../../hosts/plan/action";
import { ALLOW_CUT_OFF, isSet } from "../../../fleet/common/overrides";
import { copiedSettingsText } from "../../../fleet/membership/owner";
import { warn } from "../../../fleet/resources/previewLog";
import { type RunStart } from "../../../fleet/run/hooks";
import { askHosts } from "../../../host/probe/askHosts";
import { type TailnetChange } from "../access/losses";
import { TailnetPolicy } from "../access/policy";
import { LIVE } from "../decidePolicy";
import { PolicyTextError } from "../hujson";
import { mergePolicy } from "../mergePolicy";
import { examineEntries, hasRecordOfEntries, needsHosts } from "../ownership/entries";
import { fleetMarks, markedEntries } from "../ownership/evidence";
import { ownerOf } from "../ownership/owner";
import { evidenceOf } from "../run/evidence";
import { type TailnetContext, wantedFleetPolicy } from "../run/policy";
import { TeamDevices } from "../run/teamDevices";
import { type TailnetSurvey } from "../survey";

/**
 * Finds out which stack owns the policy entries with this fleet's ID. Call it before any resource is registered.
 * @returns the survey. While the owner is unknown, it has neither policy nor keys, so that the run writes neither.
 * @throws RunError if they are another stack's
 */
export async function guardEntries(
  start: RunStart,
  context: TailnetContext,
  survey: TailnetSurvey,
): Promise<TailnetSurvey> {
  const { config, connector, shardPlan } = start;
  const { manage } = context.settings.policy;
  // The stack with the voters answers this for all shards.
  if (config.fromVoters || isSet(ALLOW_CUT_OFF)) return survey;
  const unasked = evidenceOf(start, survey);
  const hosts = deployedHosts(shardPlan).filter(({ selfManaged }) => !selfManaged);
  const seen =
    config.probe && needsHosts(unasked, manage)
      ? await askHosts(hosts, connector, config)
      : undefined;
  const team = new TeamDevices(start, context.settings, survey, seen);
  const change =
    manage && markedEntries(unasked)
      ? changeOfEntries({ ...context, ...team.forPolicy() }, survey)
      : undefined;
  const found = examineEntries(evidenceOf(start, survey, seen), manage, change);
  const owner = ownerOf(found, fleetMarks(unasked));
  if (owner === "ours") return survey;
  if (owner === "other-stack") {
    const run = hasRecordOfEntries(unasked, manage) ? "run" : "first run";
    throw new pulumi.RunError(
      `tailnet: ${copiedSettingsText(found.harm ?? "", found.strangers, run)}`,
    );
  }
  const why = `it is not known whether this stack or another one has written the fleet's rules, because ${found.doubt} (if they are this stack's, run once with ${ALLOW_CUT_OFF}=true)`;
  return { ...survey, policy: { why }, keys: { why } };
}

/** Returns the policy before and after the fleet's entries are merged in. Even a held policy may lose entries. */
function changeOfEntries(
  context: TailnetContext,
  { policy }: TailnetSurvey,
): TailnetChange | undefined {
  if ("why" in policy) return undefined;
  try {
    const text = mergePolicy(policy.value, wantedFleetPolicy(context), LIVE);
    if (text === policy.value) return undefined;
    const [before, after] = [new TailnetPolicy(policy.value, LIVE), new TailnetPolicy(text, LIVE)];
    return { before, after, changed: new Map() };
  } catch (error) {
    // Such a policy is not written, and the run says why.
    if (error instanceof PolicyTextError) return undefined;
    throw error;
  }
}

/** Drops `policy.base` and `dns` from the settings unless they are this stack's to write. They may have been copied. */
export function withOwnSettings(
  start: RunStart,
  context: TailnetContext,
  survey: TailnetSurvey,
): TailnetContext {
  const { settings, previous } = context;
  const evidence = evidenceOf(start, survey);
  const isUnread = settings.policy.manage && "why" in survey.policy;
  const fleets = isUnread ? null : evidence.fleets.map(({ fleetId }) => fleetId);
  const ifOurs = <Value>(name: string, value: Value | null, isRecorded: boolean): Value | null => {
    const owner = ownerOf({ kind: "setting", isRecorded, fleets }, fleetMarks(evidence));
    if (value !== null && owner === "other-stack")
      warn(
        `p2p:tailnet.${name} is ignored, because it would also change the fleet without a p2p:fleetId; set it in that fleet's stack`,
      );
    return owner === "ours" ? value : null;
  };
  const base = ifOurs("policy.base", settings.policy.base, Boolean(previous.policy?.base));
  const dns = ifOurs("dns", settings.dns, previous.dns !== null);
  return { ...context, settings: { ...settings, dns, policy: { ...settings.policy, base } } };
}
