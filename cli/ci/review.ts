/** Stores a preview's result for every host in the comment, and compares a later preview with it. */

import { deflateRawSync, inflateRawSync } from "node:zlib";
import { groupBy } from "../../components/fleet/report/groupBy";
import { hostList } from "../../components/fleet/report/hostList";
import { type OutcomeKind } from "../../components/fleet/report/outcome";
import { type Recap } from "../../components/fleet/report/report";

/** Outcomes that a reviewer need not look at. */
const QUIET: readonly OutcomeKind[] = ["healthy", "absent", "skipped"];
const NOTHING = "nothing to do";

/** Longest hidden line in characters; the comment's limit is about 60,000. */
const MAX_HIDDEN_LENGTH = 15_000;

/** The preview's result for each host. */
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

/** A hidden line of the comment; empty if it would be too long. */
export function hiddenReview(recap: Recap): string {
  const groups = recap.groups.filter(({ kind }) => !QUIET.includes(kind));
  const line = `<!-- fleet:review ${deflateRawSync(JSON.stringify(groups)).toString("base64")} -->`;
  return line.length > MAX_HIDDEN_LENGTH ? "" : line;
}

/** @returns null if the comment has no such line */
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
