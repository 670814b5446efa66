/** Stores a preview's plan and outcomes in the comment, and compares a later preview with them. */

import { deflateRawSync, inflateRawSync } from "node:zlib";
import * as z from "zod";
import { type ChangePlan } from "../../components/fleet/common/planTypes";
import { type OutcomeKind } from "../../components/fleet/conditions/outcome";
import { withoutDigests } from "../../components/fleet/plan/hideSecrets";
import { type RunRecap } from "../../components/fleet/report/commits";
import { shortDigest, slowDigest } from "../../components/host/digest";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { singleLine } from "../../components/shared/untrusted";

/** A reviewer need not look at these outcomes. */
const QUIET: readonly OutcomeKind[] = ["healthy", "absent", "skipped"];
const NOTHING = "nothing to do";

/** The hidden line has at most this many characters, of the comment's limit of about 60,000. */
const MAX_HIDDEN_LENGTH = 15_000;
const MAX_UNPACKED_BYTES = 20_000_000;
const SHOWN_HOSTS = 12;

const statement = z.object({ hosts: z.array(z.string()).readonly(), text: z.string() });
const content = z.object({ outcomes: z.array(statement), changes: z.array(statement) });

/** Versions before 0.9.0 stored only a list of outcomes, which does not fit this schema. */
const review = z.object({
  commit: z.string().nullable(),
  /** The content has nothing that a comment may not show. It is left out if it is too long, and its digest stays. */
  content: content.optional(),
  digest: z.string(),
  /** Has a slow digest of each input that the plan does not show in full. Its salt is `digest`. */
  unshown: z.record(z.string(), z.string()),
});

type Statement = z.infer<typeof statement>;
type Content = z.infer<typeof content>;
type Review = z.infer<typeof review>;

function contentOf({ groups }: RunRecap, { entries }: ChangePlan): Content {
  const outcomes = groups
    .filter(({ kind }) => !QUIET.includes(kind))
    .map(({ kind, detail, hosts }) => ({ hosts, text: withoutDigests(`${kind}, ${detail}`) }));
  // A review is about the effects of the edits. Where the plan does not show them in full, `unshown` covers the edits.
  const effects = entries.filter(
    ({ section }) => section !== "inventory" && section !== "settings",
  );
  const changes = effects.map(
    ({ hosts, name, text: shown, reviewed: text = shown, lines = [] }) => ({
      hosts,
      text: [name === undefined ? text : `${name}: ${text}`, ...lines]
        .map(singleLine)
        .join("\n    "),
    }),
  );
  return { outcomes, changes };
}

/** Packs the preview's result into a hidden line of the comment. Without a plan, the text is empty. */
export function hiddenReview(recap: RunRecap): string {
  const { plan, wanted: commit = null } = recap;
  if (!plan) return "";
  const shown = contentOf(recap, plan);
  const digest = shortDigest(shown);
  const unshown = Object.fromEntries(
    Object.entries(plan.unshown ?? {}).map(([name, fast]) => [name, slowDigest(fast, digest)]),
  );
  const whole = pack({ commit, digest, unshown, content: shown });
  return whole.length > MAX_HIDDEN_LENGTH ? pack({ commit, digest, unshown }) : whole;
}

const pack = (stored: Review): string =>
  `<!-- fleet:review ${deflateRawSync(JSON.stringify(stored)).toString("base64")} -->`;

/** Returns undefined if the comment has no hidden line, a damaged one, or one of another version. */
function unpack(comment: string): Review | undefined {
  const [, packed = ""] = /^<!-- fleet:review ([\w+/=]+) -->$/m.exec(comment) ?? [];
  try {
    const limit = { maxOutputLength: MAX_UNPACKED_BYTES };
    return review.parse(
      JSON.parse(inflateRawSync(Buffer.from(packed, "base64"), limit).toString()),
    );
  } catch {
    return undefined;
  }
}

/**
 * Compares the current preview with the reviewed one.
 * @returns the differences, or null if the two cannot be compared
 */
export function sinceReview(comment: string, recap: RunRecap): readonly string[] | null {
  const { plan, wanted = null } = recap;
  const before = unpack(comment);
  if (!before || !plan) return null;
  const inputs = Object.entries(plan.unshown ?? {}).flatMap(([name, fast]) =>
    name in before.unshown && before.unshown[name] !== slowDigest(fast, before.digest) ? name : [],
  );
  return [
    ...(before.commit === wanted
      ? []
      : [`commit: ${wanted ?? "none"} (reviewed: ${before.commit ?? "none"})`]),
    ...contentDifferences(before, contentOf(recap, plan)),
    ...inputs.map(
      (name) => `${name}: changed, which may affect files and secrets that the plan only names`,
    ),
  ];
}

function contentDifferences({ content: old, digest }: Review, now: Content): string[] {
  if (!old)
    return digest === shortDigest(now)
      ? []
      : ["the plan: changed; the reviewed one was too long to store, so read all of this one"];
  return [
    ...onlyIn(now.changes, old.changes).map((text) => `not reviewed: ${text}`),
    ...onlyIn(old.changes, now.changes).map((text) => `no longer planned: ${text}`),
    ...outcomeDifferences(old.outcomes, now.outcomes),
  ];
}

/** Returns the changes that the others lack, each with the hosts for which they lack it. */
function onlyIn(changes: readonly Statement[], others: readonly Statement[]): string[] {
  return changes.flatMap(({ hosts, text }) => {
    const same = others.filter((other) => other.text === text);
    if (hosts.length === 0) return same.length === 0 ? text : [];
    const rest = hosts.filter((host) => !same.some((other) => other.hosts.includes(host)));
    return rest.length === 0 ? [] : `${hostList(rest, SHOWN_HOSTS)}: ${text}`;
  });
}

function outcomeDifferences(old: readonly Statement[], now: readonly Statement[]): string[] {
  const outcomeOf = (host: string, among: readonly Statement[]): string =>
    among.find(({ hosts }) => hosts.includes(host))?.text ?? NOTHING;
  const differing = [...new Set([...old, ...now].flatMap(({ hosts }) => hosts))]
    .sort()
    .map((host) => ({ host, was: outcomeOf(host, old), is: outcomeOf(host, now) }))
    .filter(({ was, is }) => was !== is);
  return groupBy(
    differing,
    ({ was, is }) => `${was}\n${is}`,
    ([{ was, is }], members) => {
      const hosts = members.map(({ host }) => host);
      return `${hostList(hosts, SHOWN_HOSTS)}: ${is} (reviewed: ${was})`;
    },
  );
}
