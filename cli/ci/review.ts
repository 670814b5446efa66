/** Stores a preview's result for every host in the comment, and compares a later preview with it. */

import { deflateRawSync, inflateRawSync } from "node:zlib";
import { groupBy } from "../../components/fleet/report/groupBy";
import { hostList } from "../../components/fleet/report/hostList";
import { type OutcomeKind } from "../../components/fleet/report/outcome";
import { type Recap } from "../../components/fleet/report/report";

/** A reviewer need not look at these outcomes. */
const QUIET: readonly OutcomeKind[] = ["healthy", "absent", "skipped"];
const NOTHING = "nothing to do";

/** The hidden line has at most this many characters, of the comment's limit of about 60,000. */
const MAX_HIDDEN_LENGTH = 15_000;

/** Maps each host to its result in a preview. */
type Reviewed = ReadonlyMap<string, string>;

function reviewedOf({ groups }: Pick<Recap, "groups">): Reviewed {
  return new Map(
    groups
      .filter(({ kind }) => !QUIET.includes(kind))
      .flatMap(({ kind, detail, hosts }) =>
        hosts.map((host) => [host, `${kind}, ${detail}`] as const),
      ),
  );
}

/** Packs the preview's result into a hidden line of the comment, or returns an empty text if it would be too long. */
export function hiddenReview(recap: Recap): string {
  const groups = recap.groups.filter(({ kind }) => !QUIET.includes(kind));
  const line = `<!-- fleet:review ${deflateRawSync(JSON.stringify(groups)).toString("base64")} -->`;
  return line.length > MAX_HIDDEN_LENGTH ? "" : line;
}

/** Unpacks the result from a comment's hidden line, or returns null if it has none. */
function readReview(comment: string): Reviewed | null {
  const [, packed] = /^<!-- fleet:review ([\w+/=]+) -->$/m.exec(comment) ?? [];
  if (packed === undefined) return null;
  const text = inflateRawSync(Buffer.from(packed, "base64")).toString("utf8");
  return reviewedOf({ groups: JSON.parse(text) as Recap["groups"] });
}

/**
 * Compares the current preview with the reviewed one.
 * @returns the differences, one line each; null if the comment has no stored result
 */
export function sinceReview(comment: string, recap: Recap): readonly string[] | null {
  const before = readReview(comment);
  if (before === null) return null;
  const now = reviewedOf(recap);
  const differing = [...new Set([...before.keys(), ...now.keys()])]
    .sort()
    .map((host) => ({ host, was: before.get(host) ?? NOTHING, is: now.get(host) ?? NOTHING }))
    .filter(({ was, is }) => was !== is);
  return groupBy(
    differing,
    ({ was, is }) => `${was}\n${is}`,
    ([{ was, is }], members) =>
      `${hostList(
        members.map(({ host }) => host),
        12,
      )}: ${is} (reviewed: ${was})`,
  );
}
