/**
 * Tailscale creates an auth key only for tags that the policy defines, and a key that fails would fail the run. This
 * checks beforehand whether the policy and the credentials allow the keys, and labels the keys and the policy.
 * Example: the first host at Vast needs a new tag, but the policy is held. `whyNoKey` returns the reason for that hold,
 * so only this host's join waits.
 * Rules: components/features/tailnet/README.md
 */

import { type TailnetState } from "../../fleet/state/tailnet";
import { TailnetPolicy } from "./access/policy";
import { type Peer, tagPeer } from "./access/selectors";
import { LIVE, type PolicyDecision } from "./decidePolicy";
import { failingTests } from "./evaluate";
import { PolicyTextError, readLeniently } from "./hujson";
import { type OwnedPolicy } from "./mergePolicy";
import { SSH_PORT } from "./policy";
import { type TailnetSurvey } from "./survey";

/** Describes the resources that the last finished run had at the API. Deleting or changing them needs credentials. */
export function describeApiResources({ joinKeys, classKeys, policy, dns }: TailnetState): string[] {
  const keys = joinKeys.length + classKeys.length;
  return [
    ...(policy === null ? [] : ["the policy"]),
    ...(dns === null ? [] : ["the DNS settings"]),
    ...(keys === 0 ? [] : [`${keys} auth ${keys === 1 ? "key" : "keys"}`]),
  ];
}

/** Returns the policy as it will be when keys are created; null if it cannot be read. */
export function expectedPolicy(
  survey: TailnetSurvey,
  decision: PolicyDecision | null,
): string | null {
  if (decision?.kind === "write") return decision.text;
  return "value" in survey.policy ? survey.policy.value : null;
}

/** Returns why no key with these tags can be created; undefined if it can, as far as known. */
export function whyNoKey(
  tags: readonly string[],
  survey: TailnetSurvey,
  decision: PolicyDecision | null,
  managesPolicy: boolean,
): string | undefined {
  if ("why" in survey.keys) return survey.keys.why;
  const policyAfterRun = expectedPolicy(survey, decision);
  // Keys may work even if the credentials cannot read the policy.
  if (policyAfterRun === null)
    return managesPolicy && "why" in survey.policy ? survey.policy.why : undefined;
  const owners = tagOwners(policyAfterRun);
  const missing = tags.filter((tag) => owners[tag] === undefined);
  if (missing.length === 0) return undefined;
  if (decision?.kind === "held") return decision.why;
  return `the tailnet's policy names no owner for ${missing.join(", ")}`;
}

/**
 * Returns why no device with these tags may join: the policy is held, and the present one does not confine it.
 * @param part has the fleet's tests, which say what its devices must not reach
 */
export function whyUnconfined(
  tags: readonly string[],
  survey: TailnetSurvey,
  decision: Extract<PolicyDecision, { kind: "held" }>,
  part: OwnedPolicy,
): string | undefined {
  if ("why" in survey.policy) return undefined;
  const live = survey.policy.value;
  const tests = part.tests.flatMap(({ value: { src, proto, deny } }) =>
    tags.includes(String(src)) ? { src, proto, deny } : [],
  );
  try {
    const policy = new TailnetPolicy(live, LIVE);
    const reachesPeople = (tag: string) => policy.toPort(tagPeer(tag), PERSON, SSH_PORT).length > 0;
    if (!tags.some(reachesPeople) && failingTests(live, tests, LIVE).length === 0) return undefined;
  } catch (error) {
    if (!(error instanceof PolicyTextError)) throw error;
  }
  return `it would reach other devices' SSH, because ${decision.why}`;
}

const PERSON: Peer = { name: "a person", tags: [], addresses: [] };

function tagOwners(policy: string): Readonly<Record<string, unknown>> {
  const { tagOwners: owners } = readLeniently(policy);
  return (owners ?? {}) as Record<string, unknown>;
}

/**
 * Warns about tags that no tag owns. That is the most common reason why an OAuth client cannot create keys, and would
 * otherwise show only when it tries.
 * @param tags of keys to create
 * @param policy as it will be then
 */
export function clientWarnings(tags: readonly string[], policy: string | null): string[] {
  if (policy === null) return [];
  const owners = tagOwners(policy);
  const withoutOwningTag = [...new Set(tags)].sort().filter((tag) => {
    const ownersOfTag = owners[tag];
    return (
      !Array.isArray(ownersOfTag) || !ownersOfTag.some((one) => String(one).startsWith("tag:"))
    );
  });
  if (withoutOwningTag.length === 0) return [];
  return [
    `tailnet: no tag owns ${withoutOwningTag.join(", ")}, and an OAuth client can assign only its own tag and the tags which that tag owns: add the client's tag to p2p:tailnet.policy.owners`,
  ];
}

/**
 * Returns warnings about tags that the credentials may no longer assign: a host stays logged in, but cannot join again.
 * @param policy as it will be after the run; null: it cannot be read
 */
export function ownerWarnings(tags: readonly string[], policy: string | null): string[] {
  if (policy === null) return [];
  const owners = tagOwners(policy);
  const missingTags = [...new Set(tags)].sort().filter((tag) => owners[tag] === undefined);
  if (missingTags.length === 0) return [];
  return [
    `tailnet: its policy names no owner for ${missingTags.join(", ")}: hosts with that tag stay joined, and cannot join again once they are logged out; add it to the policy's tagOwners`,
  ];
}

/** Returns a key's description. The API allows 50 letters, digits, hyphens and blanks. */
export function keyDescription(name: string, nonce: string): string {
  const mark = nonce.replace(/[^0-9TZ]/g, "");
  return `p2p ${name.replace(/[^A-Za-z0-9-]/g, "-").slice(0, 29)} ${mark}`.slice(0, 50);
}

const STAMP = /^\/\/ p2p-fleet: written .*\n/;

/** Puts the nonce on top of the text, so that writing the same text again is a change. */
export function stamped(text: string, nonce: string): string {
  return `// p2p-fleet: written ${nonce}\n${text.replace(STAMP, "")}`;
}
