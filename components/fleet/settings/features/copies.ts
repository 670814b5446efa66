/** `p2p:copies` has the rules for files that nodes keep current. */

import * as z from "zod";
import { CANDIDATES } from "../../../ringrift/copies";
import { splitPatterns } from "../../common/limit";
import { count, isOff, mapping, optional, orAbsent, text } from "../kinds";

/** payload/forwarder/transfers/transfer_listing.py has the same limits. */
const MAX_PATTERNS = 32;
const MAX_STARS = 4;
const MAX_RULES = 32;

const FILES = "a pattern below models/ or data/, such as models/canonical_*.pth";
const EXCLUDE = "a pattern for a name, such as *.backup.pth, or for a path below models/ or data/";
const SYNTAX = `a pattern without .., hidden names, [ ] or { }, with ** only as a whole name and at most ${MAX_STARS} * in a name`;
const INTO = "a folder of its own below data/, such as data/games/synced";
const SIZE = "a size such as 500M or 20G";
const TO = "leader, workers, trainers, or host patterns";

/**
 * The daemon and the loop read models and training files in these folders, and `fleet drain --collect` writes to the
 * last.
 */
const RESERVED = ["data/training", "data/models", "data/checkpoints", "data/collected"];

/** Every stack with rules also has this one, unless it has one of this name or turns it off. */
export const DEFAULT_RULE = "candidates";

function isPlainName(name: string): boolean {
  if (name === "**") return true;
  return (
    /^[^.\p{Cc}[\]{}\\][^\p{Cc}[\]{}\\]*$/u.test(name) &&
    !name.includes("**") &&
    name.split("*").length <= MAX_STARS + 1
  );
}

export function patternList(form: RegExp, expected: string) {
  const pattern = z
    .string(expected)
    .regex(form, { error: expected, abort: true })
    .refine((one) => one.length <= 200 && one.split("/").every(isPlainName), SYNTAX);
  const list = `a list of up to ${MAX_PATTERNS} patterns`;
  return z.array(pattern, list).max(MAX_PATTERNS, list);
}

/** Returns the schema of a size, which gives bytes. Units are powers of 1024. */
export function size(fallback: string) {
  return z
    .preprocess(
      orAbsent,
      text(/^(?=[\d.]*[1-9])\d{1,6}(\.\d+)? ?[KMGT]i?B?$/i, SIZE).default(fallback),
    )
    .transform((given) => {
      const unit = /[KMGT]/.exec(given.toUpperCase())?.[0] ?? "K";
      return Math.min(2 ** 50, Math.ceil(parseFloat(given) * 1024 ** ("KMGT".indexOf(unit) + 1)));
    });
}

/** Returns whether a path is in a folder, without regard to case, as on a Mac's disk. */
const isWithin = (path: string, folder: string): boolean =>
  `${path}/`.toLowerCase().startsWith(`${folder}/`.toLowerCase());

const into = text(/^data(\/\w[\w.-]*)+\/?$/, INTO)
  .transform((folder) => folder.replace(/\/$/, ""))
  .refine(
    (folder) => !RESERVED.some((one) => isWithin(folder, one)),
    `a folder outside ${RESERVED.join(", ")}, so that no worker can replace a model or a training file`,
  );

const rule = mapping({
  from: z.enum(["leader", "workers"], "leader or workers").meta({
    description: "The source: `leader`, or `workers` for every other node.",
  }),
  to: z
    .union([z.string(), z.array(z.string())], TO)
    .transform((words) => splitPatterns([words].flat().join(",")))
    .refine((words) => words.length > 0, TO)
    .meta({ description: "The receivers: `leader`, `workers`, `trainers`, or host patterns." }),
  files: patternList(/^(models|data)\/./, FILES)
    .min(1, "at least one pattern")
    .meta({ description: "Patterns below `models/` and `data/`, with `*`, `?` and `**`." }),
  exclude: z
    .preprocess(orAbsent, patternList(/^([^/]+$|(models|data)\/.)/, EXCLUDE).default([]))
    .meta({ description: "Patterns for names or paths that are left out." }),
  into: optional(into).meta({
    description: "For files from workers: they land in `INTO/NODE/` at the leader.",
    unset: "none; a rule from workers needs it",
  }),
  interval: count(60, 86_400).meta({ description: "Seconds between two looks at a source." }),
  maxDatabase: size("1G").meta({ description: "A larger SQLite database is not copied." }),
  quota: size("20G").meta({ description: "For files from workers: the most in `INTO/NODE/`." }),
}).superRefine(({ from, to, into: folder }, context) => {
  const fail = (key: string, message: string): void =>
    context.addIssue({ code: "custom", path: [key], message });
  if (from === "workers") {
    if (to.join() !== "leader") fail("to", "leader, the only receiver of files from workers");
    if (folder === null) fail("into", INTO);
    return;
  }
  if (to.includes("leader")) fail("to", "workers, trainers or host patterns with from: leader");
  if (folder !== null) fail("into", "nothing with from: leader, whose files keep their paths");
});

export type CopyRule = z.output<typeof rule>;
export type CopyRules = Readonly<Record<string, CopyRule>>;

/** `p2p:ringrift` stands for this rule too, so that single keys of it can be overridden. */
export const IMPLIED_RULES = { [DEFAULT_RULE]: CANDIDATES };

const name = text(/^[a-z][a-z0-9-]{0,39}$/, "a name of up to 40 lower case letters, digits and -");

const copies = z
  .record(
    name,
    z.preprocess((value) => (isOff(value) ? undefined : value), rule.optional()),
    "a mapping of names to rules",
  )
  .transform((given, context): CopyRules => {
    const own = Object.entries(given).flatMap(([key, one]) => (one ? [[key, one] as const] : []));
    const hasDefault = own.length > 0 && !(DEFAULT_RULE in given);
    const all = hasDefault ? [...own, [DEFAULT_RULE, rule.parse(CANDIDATES)] as const] : own;
    if (own.length > MAX_RULES) context.addIssue(`at most ${MAX_RULES} rules`);
    // A worker whose name is that of the inner folder could write to the places of all others.
    for (const [key, { into: mine }] of own)
      for (const [other, { into: theirs }] of all)
        if (mine && theirs && mine !== theirs && (isWithin(mine, theirs) || isWithin(theirs, mine)))
          context.addIssue({
            code: "custom",
            path: [key, "into"],
            message: `a folder that is neither inside nor around ${theirs} of the rule ${other}`,
          });
    return Object.fromEntries(all);
  })
  .prefault({});

export const copiesSettings = {
  copies: copies.meta({
    description:
      "Rules, by name, for files that nodes keep current: models to the workers, games to the leader ([docs/operate/transfers.md](docs/operate/transfers.md#copies)).",
  }),
};
