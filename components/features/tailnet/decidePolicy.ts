/**
 * The team edits the tailnet's policy too, and a run must not overwrite that unasked. This decides what to do with the
 * policy: nothing, write it, or report that a person has to decide. Pure.
 * Example: somebody adds a rule in the admin console, and the file of `policy.base` is edited too. Nothing is written,
 * because either text would lose the other's edit.
 * Rules: components/features/tailnet/README.md#the-policy
 */

import { createHash } from "node:crypto";
import { readRules } from "./access/rules";
import { stringsIn } from "./access/selectors";
import { isUntouched, withoutAllowAll, withoutFleetTags } from "./defaultPolicy";
import { type Breach, failingTests } from "./evaluate";
import { canonical, formatDigest, readPolicy, jsonValueOf } from "./hujson";
import { markedFleetPolicy, mergePolicy, type OwnedPolicy, otherOwners } from "./mergePolicy";
import { fleetPolicies, teamPolicyText, otherFleets, withFleets } from "./otherFleets";
import { SSH_PORT } from "./policy";
import { type Outside, replacementAdvice } from "./wideRules";

/** Name of the live policy in messages. */
export const LIVE = "the tailnet's policy";

export interface PolicyQuestion {
  /** The tailnet's current policy. */
  readonly live: string;
  /**
   * This is the team's policy file, into which the fleet's rules are merged. If it is null, the live policy is used.
   */
  readonly base: { readonly text: string; readonly path: string } | null;
  /** The fleet needs these entries in the policy. */
  readonly part: OwnedPolicy;
  /** What to do with a policy that this stack did not write. */
  readonly existing: "refuse" | "adopt" | "overwrite";
  /** State of the last finished run; null if unknown. */
  readonly last: PolicyState | null;
  /** Describes the tailnet outside the fleet. By default it has no subnets, and SSH uses port 22. */
  readonly outside?: Outside;
}

export interface PolicyState {
  /**
   * This digest covers the team's own entries, so that the next run notices manual edits. With a base policy it covers
   * those of the file, or the next run would take an edit that was kept for its own work, and overwrite it.
   */
  readonly foreign: string;
  /** This is the `formatDigest` of the team's policy file, or null without one. */
  readonly base: string | null;
}

export type PolicyDecision =
  | { readonly kind: "in-order"; readonly memory: PolicyState; readonly notes: readonly string[] }
  | {
      readonly kind: "write";
      readonly text: string;
      /** If false, the API refuses the write unless the tailnet's policy is still the default one. */
      readonly overwrite: boolean;
      readonly memory: PolicyState;
      readonly notes: readonly string[];
    }
  /** Nothing is written; `why` gives the reason, and says what to do. */
  | { readonly kind: "held"; readonly why: string };

/**
 * Merges the fleet's rules into the policy, tests the result, and decides whether to write it.
 * @throws PolicyTextError when a text is invalid
 */
export function decidePolicy(question: PolicyQuestion): PolicyDecision {
  const { live, base, part: fleetPolicy } = question;
  const others = otherFleets(live, LIVE, fleetPolicy.fleetId);
  const fleets = [fleetPolicy, ...others];
  const target = chooseMergeTarget(question, fleets);
  if ("why" in target) return { kind: "held", why: target.why };
  const text = withFleets(target.text, target.name, fleets);
  const tests = fleetPolicy.tests.map(({ value }) => value);
  const breaches = failingTests(text, tests, target.name);
  if (breaches.length > 0)
    return { kind: "held", why: whyFailing(breaches, text, target.name, question) };
  const teamText = teamPolicyText(text, fleets, target.name);
  const memory = {
    foreign: digest(base ? teamPolicyText(base.text, fleets, base.path) : teamText),
    base: base && formatDigest(base.text),
  };
  // The texts may differ in formatting alone. Nothing is written then, if the live policy has the fleet's entries and
  // the team's, and the base file is as the last run has seen it.
  const isUpToDate =
    text === live ||
    (mergePolicy(live, fleetPolicy, LIVE) === live &&
      teamText === teamPolicyText(live, fleets, LIVE) &&
      (question.last === null || question.last.base === memory.base));
  const notes = [...target.notes, ...otherOwners(target.text, fleetPolicy, target.name)];
  if (isUpToDate) return { kind: "in-order", memory, notes };
  notes.push(...defaultDenyNotes(target));
  return { kind: "write", text, overwrite: target.overwrite, memory, notes };
}

/**
 * Returns a note if the policy has no rules. Such a policy allows everything (tailscale.com/kb/1018/acls), but
 * once our rules are added, it denies whatever no rule allows.
 */
function defaultDenyNotes({
  text,
  name,
}: {
  readonly text: string;
  readonly name: string;
}): string[] {
  const { grants, acls } = readPolicy(text, name);
  if (grants !== undefined || acls !== undefined) return [];
  return [
    `${name} has neither grants nor acls, which lets everybody reach everything: once the fleet's grants are added, everything that no rule allows is blocked`,
  ];
}

/** Describes failed tests. It names the rules by their places in the team's text, because the merged one is not written. */
function whyFailing(
  breaches: readonly Breach[],
  merged: string,
  name: string,
  question: PolicyQuestion,
): string {
  const teamText = name === question.base?.path ? question.base.text : question.live;
  const entriesOf = (text: string) =>
    readRules(text, name).map(({ place, node }) => ({
      place,
      entry: node && canonical(jsonValueOf(node)),
    }));
  const [mergedEntries, teamEntries] = [entriesOf(merged), entriesOf(teamText)];
  const found = breaches.map(({ what, rule }) => {
    const entry = mergedEntries.find(({ place }) => place === rule)?.entry;
    return { what, place: entry && teamEntries.find((one) => one.entry === entry)?.place };
  });
  const described = found
    .slice(0, 3)
    .map(({ what, place }) => (place ? `${what} by ${place}` : what));
  const more = found.length > 3 ? `, and ${found.length - 3} more` : "";
  const places = found.flatMap(({ place }) => place ?? []);
  const advice = replacementAdvice(teamText, name, places, outsideOf(question)).join(", and ");
  return `${name} would fail the fleet's tests: ${described.join("; ")}${more}; narrow those rules, nothing was written${advice && `. To keep all access outside the fleet, ${advice}`}`;
}

function outsideOf({ part: fleetPolicy, outside }: PolicyQuestion): Outside {
  return (
    outside ?? { fleetTags: Object.keys(fleetPolicy.tagOwners), peers: [], sshPorts: [SSH_PORT] }
  );
}

type MergeTarget =
  | {
      readonly text: string;
      readonly name: string;
      readonly overwrite: boolean;
      readonly notes: readonly string[];
    }
  | { readonly why: string };

/** Chooses the text into which the fleet's rules are merged, or says why there is none. */
function chooseMergeTarget(question: PolicyQuestion, fleets: readonly OwnedPolicy[]): MergeTarget {
  const { live, base, part: fleetPolicy, existing, last } = question;
  const fromLive = { text: live, name: LIVE, overwrite: true, notes: [] };
  const fromBase = base && { text: base.text, name: base.path, overwrite: true, notes: [] };
  const adoptLivePolicy = () => ({
    ...fromLive,
    text: withoutAllowAll(live, LIVE, outsideOf(question)),
  });
  if (isUntouched(live)) {
    // A person may have saved the same text, which only the API can tell when the policy is written.
    const overwrite = existing !== "refuse";
    return { ...(fromBase ?? adoptLivePolicy()), overwrite };
  }
  // Marks are comments, which may have been removed: a policy that contains all of our entries counts as ours too.
  if (fleetPolicies(live, LIVE).length === 0 && mergePolicy(live, fleetPolicy, LIVE) !== live) {
    if (existing === "adopt" || (existing === "overwrite" && !fromBase)) return adoptLivePolicy();
    if (existing === "overwrite" && fromBase) return fromBase;
    return {
      why: "the tailnet has a policy that somebody else wrote; nothing was written: set p2p:tailnet policy.existing to adopt (ours is merged into it) or overwrite (policy.base replaces it)",
    };
  }
  const present = markedFleetPolicy(live, LIVE, fleetPolicy.fleetId);
  if (!fromBase) {
    const newTags = testedTags(fleetPolicy).filter((tag) => !testedTags(present).includes(tag));
    return { ...fromLive, text: withoutFleetTags(live, LIVE, newTags) };
  }
  // The base file may replace the live policy only if that loses no edit from the admin console: the team's entries
  // there have to be those of the last run, or those of the file.
  const isUnedited = (owners: readonly OwnedPolicy[]): boolean =>
    [last?.foreign, digest(teamPolicyText(base.text, owners, base.path))].includes(
      digest(teamPolicyText(live, owners, LIVE)),
    );
  // The live policy may still define a tag that the fleet no longer needs, which is no edit by hand.
  const withFormerTags = [...fleets, withTagsOfEntries(present)];
  if (existing === "overwrite" || isUnedited(fleets) || isUnedited(withFormerTags)) return fromBase;
  if (last?.base === formatDigest(base.text)) {
    const note = `the tailnet's policy was edited by hand, and the edit is kept: copy it into ${base.path}; until then changes of that file are not written`;
    return { ...fromLive, notes: [note] };
  }
  return {
    why: `${LIVE} and ${base.path} were both edited since the last run; nothing was written: copy the edits into the file, then run once with policy.existing set to overwrite`,
  };
}

/** Adds the tags that a fleet's entries admit, or have admitted before a revocation, which leaves their SSH tests. */
function withTagsOfEntries(entries: OwnedPolicy): OwnedPolicy {
  const targets = [...entries.grants, ...entries.sshTests].flatMap(({ value }) =>
    stringsIn(value["dst"]),
  );
  return { ...entries, tagOwners: Object.fromEntries(targets.map((one) => [one, []])) };
}

const testedTags = ({ tests }: OwnedPolicy): string[] =>
  tests.map(({ value }) => String(value["src"]));

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}
