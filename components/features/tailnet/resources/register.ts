/**
 * Registers the tailnet's policy, DNS settings and auth keys, and gives the joining hosts their keys. The policy comes
 * first, because it defines the keys' tags.
 * Example: the policy cannot be written. No key is created, the new gpu-7 waits, and hosts that have joined are not
 * affected.
 * Rules: components/features/tailnet/README.md#joining
 */

import * as pulumi from "@pulumi/pulumi";
import { valueOf } from "../../../fleet/resources/engineRecord";
import { warn } from "../../../fleet/resources/previewLog";
import { logError, engineCommand, noteFailure } from "../../../fleet/resources/stackRun";
import { type Task } from "../../../fleet/run/task";
import { type WantedKey } from "../classKeys";
import { type DnsPlan, keptDnsNote, planDns } from "../dns";
import { isJoining, waitingFor } from "../run/joins";
import { policyArgs, type TailnetContext } from "../run/policy";
import { tagsToGive, TailnetKeys } from "./keys";
import { type JoinKey, Tailnet } from "./tailnet";
import { type TailnetSnapshot, tailnetWarnings } from "./warnings";

/** The notice for a first policy. Only the API knows whether one that allows everything was saved on purpose. */
const FIRST_POLICY =
  "the tailnet's policy allows everything, as a new tailnet's does, and that rule is narrowed. If Tailscale refuses that (Overwrite Protected), somebody has saved it: set policy.existing of p2p:tailnet to adopt, and run again";

type Reviewed = Omit<TailnetSnapshot, "dns">;

export interface Registered {
  readonly tasks: Task[];
  readonly keys: TailnetKeys;
  readonly dns: DnsPlan | null;
}

/**
 * Registers policy and keys, and waits until they are created. A host whose key could not be created waits, and
 * nothing has been started on it by then.
 * @param tasks are the `wanted` ones, with the joins postponed that can get no key
 */
export async function registerTailnet(
  reviewed: Reviewed,
  wanted: readonly Task[],
  tasks: readonly Task[],
  classKeys: readonly WantedKey[],
): Promise<Registered> {
  const { context, decision } = reviewed;
  const { tailnetAuthKey } = context.config;
  const snapshot = { ...reviewed, dns: dnsPlan(reviewed) };
  const tailnet = await declareTailnet(snapshot);
  const joinKeys = tailnetAuthKey ? [] : tasks.flatMap((task) => joinKey(task, context));
  const tags = tagsToGive(joinKeys, classKeys, context.previous);
  for (const text of tailnetWarnings(snapshot, wanted, tags)) warn(text, { row: tailnet });
  const keys = new TailnetKeys(tailnet, context.previous);
  const isPolicyReady = decision?.kind !== "write" || (await isPolicyWritten(tailnet));
  const wereKeysCreated = await keys.register(joinKeys, classKeys, isPolicyReady);
  if (isPolicyReady && !wereKeysCreated)
    reportFailure(
      "an auth key could not be created: hosts that have to join wait for the next run; joined hosts are not affected",
      tailnet,
    );
  const withKey = async (task: Task): Promise<Task> => {
    if (!isJoining(task)) return task;
    // Retagging a device was only checked against the new policy. If that policy was not written, the join has to
    // wait, even if `p2p:tailnetAuthKey` supplies its key.
    if (!isPolicyReady && task.join.spec.ownLogin === "replace")
      return waitingFor(task, "the policy could not be written");
    const key = tailnetAuthKey ?? keys.ofHost(task.name);
    if (key && (tailnetAuthKey || pulumi.runtime.isDryRun() || (await valueOf(key)) !== undefined))
      return { ...task, join: { ...task.join, key } };
    return waitingFor(task, "its auth key could not be created");
  };
  return { tasks: await Promise.all(tasks.map(withKey)), keys, dns: snapshot.dns };
}

async function declareTailnet({ context, api, survey, decision, dns }: TailnetSnapshot) {
  const { settings, config } = context;
  const sdk = await import("@pulumi/tailscale");
  const { prefix, parent } = config.scope;
  const args = {
    sdk,
    fleetId: config.fleetId,
    prefix,
    policy: policyArgs(context, survey, decision),
    dns,
    keySeconds: settings.keyMinutes * 60,
    nonce: config.scope.nonce,
  };
  const tailnet = new Tailnet(`${prefix}tailnet`, args, { parent });
  // This is logged in advance, because the engine ends the program as soon as the resource fails.
  if (decision?.kind === "write" && !decision.overwrite)
    void pulumi.log.info(FIRST_POLICY, tailnet);
  const hasReadLiveDns =
    dns !== null && api !== null && survey.dns !== null && "value" in survey.dns;
  const note = hasReadLiveDns ? keptDnsNote(dns) : undefined;
  if (note !== undefined) void pulumi.log.info(note, tailnet);
  return tailnet;
}

function dnsPlan({ context, survey: { dns } }: Reviewed): DnsPlan | null {
  const { settings, previous, config } = context;
  if (settings.dns === null || dns === null || ("why" in dns && previous.dns === null)) return null;
  return planDns(settings.dns, "value" in dns ? dns.value : null, previous.dns, config.scope.nonce);
}

function joinKey(task: Task, { previous }: TailnetContext): JoinKey[] {
  if (!task.join) return [];
  const isNeeded = isJoining(task);
  const hasKeyInState = previous.joinKeys.includes(task.name);
  return isNeeded || hasKeyInState
    ? [{ host: task.name, tags: task.join.spec.tags, isNeeded }]
    : [];
}

/** Waits for the new policy, and returns false if it could not be written. */
async function isPolicyWritten(tailnet: Tailnet): Promise<boolean> {
  const { policy } = tailnet;
  if (pulumi.runtime.isDryRun() || !policy) return true;
  if ((await valueOf(policy)) !== undefined) return true;
  const text =
    "the tailnet's policy could not be written; the next run retries it. Joined hosts are not affected";
  reportFailure(text, tailnet);
  return false;
}

/** Reports a resource that has no value. It has failed, and so fails the run, unless `--target` has left it out. */
function reportFailure(text: string, tailnet: Tailnet): void {
  logError(text, tailnet);
  if (!engineCommand().selection && !pulumi.runtime.isDryRun()) noteFailure(text);
}
