/** Decides what to do with the tailnet's policy: nothing, write it, or report that a person has to decide. Pure. */

import { createHash } from "node:crypto";
import { readRules } from "./access/rules";
import { isUntouched, withoutAllowAll } from "./defaultPolicy";
import { type Breach, failingTests } from "./evaluate";
import { canonical, formatDigest, readPolicy, valueOf } from "./hujson";
import { mergePolicy, type PolicyPart, otherOwners } from "./mergePolicy";
import { SSH_PORT } from "./policy";
import { type Outside, replacementAdvice } from "./wideRules";
import { fleetParts, foreignPart, otherFleets, withFleets } from "./otherFleets";

/** Name of the live policy in messages. */
export const LIVE = "the tailnet's policy";

export interface PolicyQuestion {
  /** The tailnet's current policy. */
  readonly live: string;
  /** The team's own base policy; null: the live one is the base. */
  readonly base: { readonly text: string; readonly path: string } | null;
  readonly part: PolicyPart;
  /** What to do with a policy that this stack did not write. */
  readonly existing: "refuse" | "adopt" | "overwrite";
  /** State of the last finished run; null if unknown. */
  readonly last: PolicyState | null;
  /** @default there are no subnets, and SSH has its usual port */
  readonly outside?: Outside;
}

export interface PolicyState {
  /** `foreignDigest` of the policy as it was written. */
  readonly foreign: string;
  /** `formatDigest` of the base; null without one. */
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

/** @throws PolicyTextError when a text is invalid */
export function decidePolicy(question: PolicyQuestion): PolicyDecision {
  const { live, part } = question;
  const others = otherFleets(live, LIVE, part.fleetId);
  const parts = [part, ...others];
  const start = startOf(question, parts);
  if ("why" in start) return { kind: "held", why: start.why };
  const text = withFleets(start.text, start.name, parts);
  const tests = part.tests.map(({ value }) => value);
  const breaches = failingTests(text, tests, start.name);
  if (breaches.length > 0)
    return { kind: "held", why: whyFailing(breaches, text, start.name, question) };
  const memory = {
    foreign: digest(foreignPart(text, parts, start.name)),
    base: question.base && formatDigest(question.base.text),
  };
  const same =
    text === live ||
    (mergePolicy(live, part, LIVE) === live &&
      memory.foreign === digest(foreignPart(live, parts, LIVE)) &&
      (question.last === null || question.last.base === memory.base));
  const notes = [...start.notes, ...otherOwners(start.text, part, start.name)];
  if (same) return { kind: "in-order", memory, notes };
  notes.push(...closingNotes(start));
  return { kind: "write", text, overwrite: start.overwrite, memory, notes };
}

/**
 * Returns a note if the policy has no rules. It then allows everything (tailscale.com/kb/1018/acls), and our rules end
 * that.
 */
function closingNotes({ text, name }: { readonly text: string; readonly name: string }): string[] {
  const { grants, acls } = readPolicy(text, name);
  if (grants !== undefined || acls !== undefined) return [];
  return [
    `${name} has neither grants nor acls, which lets everybody reach everything: with the fleet's grants in it only what it names is open`,
  ];
}

/** Describes failed tests. It names the rules by their places in the team's text, because the merged one is not written. */
function whyFailing(
  breaches: readonly Breach[],
  merged: string,
  name: string,
  question: PolicyQuestion,
): string {
  const own = name === question.base?.path ? question.base.text : question.live;
  const entriesOf = (text: string) =>
    readRules(text, name).map(({ place, node }) => ({
      place,
      entry: node && canonical(valueOf(node)),
    }));
  const [ofMerged, ofOwn] = [entriesOf(merged), entriesOf(own)];
  const found = breaches.map(({ what, rule }) => {
    const entry = ofMerged.find(({ place }) => place === rule)?.entry;
    return { what, place: entry && ofOwn.find((one) => one.entry === entry)?.place };
  });
  const described = found
    .slice(0, 3)
    .map(({ what, place }) => (place ? `${what} by ${place}` : what));
  const more = found.length > 3 ? `, and ${found.length - 3} more` : "";
  const places = found.flatMap(({ place }) => place ?? []);
  const advice = replacementAdvice(own, name, places, outsideOf(question)).join(", and ");
  return `${name} would fail the fleet's tests: ${described.join("; ")}${more}; narrow those rules, nothing was written${advice && `. To keep all access outside the fleet, ${advice}`}`;
}

function outsideOf({ part, outside }: PolicyQuestion): Outside {
  return outside ?? { fleetTags: Object.keys(part.tagOwners), peers: [], sshPorts: [SSH_PORT] };
}

type Start =
  | {
      readonly text: string;
      readonly name: string;
      readonly overwrite: boolean;
      readonly notes: readonly string[];
    }
  | { readonly why: string };

/** Chooses the text into which the fleet's part is merged, or says why there is none. */
function startOf(question: PolicyQuestion, parts: readonly PolicyPart[]): Start {
  const { live, base, part, existing, last } = question;
  const fromLive = { text: live, name: LIVE, overwrite: true, notes: [] };
  const fromBase = base && { text: base.text, name: base.path, overwrite: true, notes: [] };
  const adopted = () => ({ ...fromLive, text: withoutAllowAll(live, LIVE, outsideOf(question)) });
  if (isUntouched(live)) {
    // A person may have saved the same text, which only the API can tell when the policy is written.
    const overwrite = existing !== "refuse";
    return { ...(fromBase ?? adopted()), overwrite };
  }
  // Marks are comments, which may have been removed: a policy that contains all of our entries counts as ours too.
  if (fleetParts(live, LIVE).length === 0 && mergePolicy(live, part, LIVE) !== live) {
    if (existing === "adopt" || (existing === "overwrite" && !fromBase)) return adopted();
    if (existing === "overwrite" && fromBase) return fromBase;
    return {
      why: "the tailnet has a policy that somebody else wrote; nothing was written: set p2p:tailnet policy.existing to adopt (ours is merged into it) or overwrite (policy.base replaces it)",
    };
  }
  if (!fromBase) return fromLive;
  const liveDigest = digest(foreignPart(live, parts, LIVE));
  const isAsBase = liveDigest === digest(foreignPart(base.text, parts, base.path));
  if (isAsBase || existing === "overwrite" || last?.foreign === liveDigest) return fromBase;
  if (last?.base === formatDigest(base.text)) {
    const note = `the tailnet's policy was edited by hand, and the edit is kept: copy it into ${base.path}; until then changes of that file are not written`;
    return { ...fromLive, notes: [note] };
  }
  return {
    why: `${LIVE} and ${base.path} were both edited since the last run; nothing was written: copy the edits into the file, then run once with policy.existing set to overwrite`,
  };
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}
