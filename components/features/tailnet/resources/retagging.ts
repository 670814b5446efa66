/**
 * Replaces a tag in three steps, so that a run which ends early cuts no host off. The policy first admits both tags,
 * then the hosts log in again, and only then does the old tag lose its rules.
 * Example: gpu-1's provider is corrected, and its new login fails. The old provider's tag keeps its rules until a later
 * run.
 * Rules: components/features/tailnet/README.md#tags
 */

import * as pulumi from "@pulumi/pulumi";
import { announce, warn } from "../../../fleet/resources/previewLog";
import { type RunEnd } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { needsKey } from "../../../host/join";
import { type TailnetApi } from "../api";
import { type PolicyDecision } from "../decidePolicy";
import { type HostDevices } from "../hostDevices";
import { formatDigest } from "../hujson";
import { fleetsIn } from "../otherFleets";
import { sharesAny } from "../ownership/owner";
import { expectedPolicy, stamped } from "../plannedKeys";
import { selectorsOf } from "../revocation";
import {
  type PolicyContext,
  policyDecision,
  type TailnetContext,
  wantedFleetPolicy,
} from "../run/policy";
import { apiResultOf, type TailnetSurvey } from "../survey";

/** Lists the tags that the new policy no longer admits, and the hosts that depend on them until their next login. */
interface OldTags {
  readonly tags: readonly string[];
  readonly hosts: readonly string[];
}

export interface InterimPolicy extends OldTags {
  readonly context: TailnetContext;
  readonly decision: PolicyDecision | null;
}

export interface Retagging extends OldTags {
  /** The text of the policy that admits the old tags too. */
  readonly interim: string;
  /** This policy has been reviewed, and is written after the logins. */
  readonly final: Extract<PolicyDecision, { kind: "write" }>;
}

/** Returns the old tags of these tasks' hosts, or undefined if they have none. */
function findOldTags(
  tasks: readonly Task[],
  devices: HostDevices,
  context: PolicyContext,
  survey: TailnetSurvey,
): OldTags | undefined {
  const wanted = selectorsOf(wantedFleetPolicy(context));
  const dropped = fleetsIn(survey)
    .filter(({ fleetId }) => fleetId === context.plan.fleetId)
    .flatMap(selectorsOf)
    .filter((selector) => !wanted.includes(selector));
  const peers = tasks
    .filter(({ join, facts }) => join && facts && needsKey(join.spec, facts))
    .flatMap(({ name }) => devices.get(name)?.peer ?? [])
    // A device that the new policy admits by its address keeps its access without its old tag.
    .filter(({ tags, addresses }) => sharesAny(tags, dropped) && !sharesAny(addresses, wanted));
  if (peers.length === 0) return undefined;
  return {
    tags: [...new Set(peers.flatMap(({ tags }) => tags))].filter((tag) => dropped.includes(tag)),
    hosts: peers.map(({ name }) => name),
  };
}

/** Decides about a policy that also admits the old tags of these hosts. Returns undefined if none would be dropped. */
export async function decideWithOldTags(
  tasks: readonly Task[],
  devices: HostDevices,
  wanted: TailnetContext,
  survey: TailnetSurvey,
  api: TailnetApi | null,
): Promise<InterimPolicy | undefined> {
  const old = findOldTags(tasks, devices, wanted, survey);
  if (!old) return undefined;
  const context = { ...wanted, tagsInUse: [...(wanted.tagsInUse ?? []), ...old.tags] };
  return { ...old, context, decision: await policyDecision(context, survey, api) };
}

/** Announces that the old tags will lose their rules, and returns what `finishRetagging` needs to remove them. */
export function beginRetagging(
  { tags, hosts, decision }: InterimPolicy,
  final: Retagging["final"],
  survey: TailnetSurvey,
): Retagging {
  const text = `tailnet: the rules for ${tags.join(", ")} are removed after the new login`;
  announce(text, "outside", hosts);
  return { tags, hosts, final, interim: expectedPolicy(survey, decision) ?? "" };
}

/**
 * Writes the final policy if all the hosts have logged in again, and returns whether it has done so. It calls the API
 * itself, because Pulumi changes a resource only once in a run.
 */
export async function finishRetagging(
  { tags, hosts, interim, final }: Retagging,
  { results }: Pick<RunEnd, "results">,
  api: TailnetApi,
  nonce: string,
): Promise<boolean> {
  const postpone = (why: string): false => {
    warn(`tailnet: the rules for ${tags.join(", ")} stay until a later run: ${why}`);
    return false;
  };
  const waiting = hosts.filter((host) => {
    const join = results.get(host)?.join;
    const device = join?.kind === "verdict" ? join.verdict.tailnet : undefined;
    return !device || sharesAny(device.tags, tags);
  });
  if (waiting.length > 0) return postpone(`the new login of ${waiting.join(", ")} is still due`);

  const live = await apiResultOf(api.versionedPolicy());
  if ("why" in live) return postpone(live.why);
  const digestOf = (text: string): string => formatDigest(stamped(text, nonce));
  if (digestOf(live.value.text) !== digestOf(interim))
    return postpone("somebody else has changed the policy during this one");
  const written = await apiResultOf(api.replacePolicy(stamped(final.text, nonce), live.value.etag));
  if ("why" in written) return postpone(written.why);
  void pulumi.log.info(`tailnet: removed the rules for ${tags.join(", ")}`);
  return true;
}
