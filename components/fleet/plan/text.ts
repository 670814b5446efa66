/** Renders the plan. A preview, `fleet diff`, `fleet deploy` and a pull request's comment all show these lines. Pure. */

import { clip, columnsOf, wrap } from "../../shared/columns";
import { groupBy } from "../../shared/groupBy";
import { hostList, isCut, LARGE_FLEET } from "../../shared/hostList";
import { singleLine } from "../../shared/untrusted";
import { counted } from "../common/amounts";
import {
  type ChangePlan,
  type Heading,
  HEADINGS,
  type PlanEntry,
  type SharedChange,
} from "../common/planTypes";
import { NOT_ALL_NAMED, patternOf } from "../report/foldRecap";
import { mergeEntries } from "./entries";
import { withHostNames } from "./loopbacks";
import { LEADER } from "./roles";

const SHOWN_HOSTS = 6;
/** Without `--details`, a change has at most this many further lines, and a line at most this many columns. */
const SHOWN_LINES = 8;
const SHOWN_COLUMNS = 400;
/** A value that changes in more ways than this is shown for its first hosts only. */
const SHOWN_VARIANTS = 3;

/** These headings name every host, unless the fleet is large. */
const NAMES_ALL: readonly Heading[] = [
  "members",
  "irreversible",
  "installs",
  "restarts",
  "inventory",
  "off",
];

/** Even on a large fleet, these name every host of a change, unless it has more than `LARGE_FLEET`. */
const WEIGHTY: readonly Heading[] = ["members", "irreversible"];

const headingOf = ({ shownIn, section }: PlanEntry): Heading => shownIn ?? section;

/** Returns the hosts that have an entry in one of these sections, or below one of these headings. */
function hostsIn({ entries }: ChangePlan, ...wanted: Heading[]): string[] {
  const found = entries.filter(
    (one) => wanted.includes(one.section) || wanted.includes(headingOf(one)),
  );
  return [...new Set(found.flatMap(({ hosts }) => hosts))];
}

/** Returns a text such as `3 hosts to change, 1 host to leave`, or undefined if nothing changes. */
export function summarizePlan(plan: ChangePlan): string | undefined {
  const { entries, leaving } = plan;
  const changing = hostsIn(
    plan,
    "irreversible",
    "members",
    "installs",
    "restarts",
    "inPlace",
    "values",
  ).filter((host) => !leaving.includes(host));
  const countIn = (wanted: Heading) => entries.filter((one) => headingOf(one) === wanted).length;
  // These are not counted, because only a preview sees the keys and rules that a change needs, and `fleet diff` does not.
  const changesNetwork = entries.some((one) => headingOf(one) === "outside" && !one.isDetail);
  const deletes = entries.some(({ section, hosts }) => section === "irreversible" && !hosts.length);
  const movesLeader = entries.some(({ section, name }) => section === "members" && name === LEADER);
  const parts = [
    changing.length > 0 && `${counted(changing.length, "host")} to change`,
    leaving.length > 0 && `${counted(leaving.length, "host")} to leave`,
    changing.length > 0 && movesLeader && "the leader to change",
    changesNetwork && "network access to change",
    (countIn("resources") > 0 || (deletes && !changesNetwork && leaving.length === 0)) &&
      "other resources to change",
  ].filter(Boolean);
  const settings = entries.filter(({ section }) => section === "settings").length;
  return (
    [
      ...(parts.length === 0 && settings > 0 ? [counted(settings, "changed setting")] : parts),
      ...(countIn("leftOut") > 0 ? [`${counted(countIn("leftOut"), "part")} not checked`] : []),
    ].join(", ") || undefined
  );
}

/**
 * Returns the plan's lines, from its total to its warnings.
 * @param details shows every entry, every value and every changed line
 * @param oldNotes the number of the recap's notes that the last `up` had too
 */
export function planLines(
  plan: ChangePlan,
  width: number,
  details = false,
  oldNotes = 0,
): string[] {
  const { errors = [], warnings = [], standing } = plan;
  const unprobed = hostsIn(plan, "unprobed").length;
  const none =
    unprobed === 0
      ? "no changes to the fleet"
      : `no changes, but ${counted(unprobed, "host")} could not be probed`;
  return [
    `Plan: ${summarizePlan(plan) ?? none}.`,
    ...listed(ERRORS, errors),
    ...changeLines(plan, width, details),
    ...listed("Warnings", details ? [...warnings, ...(standing?.lines ?? [])] : warnings),
    ...(details ? [] : standingLine(plan, oldNotes)),
  ];
}

/** Returns only the errors and the warnings, for a screen that has no plan. */
export const remarkLines = ({ errors = [], warnings = [] }: ChangePlan): string[] => [
  ...listed(ERRORS, errors),
  ...listed("Warnings", warnings),
];

const ERRORS = "Errors in the inventory";

/** A finding is not wrapped, so that a terminal can open its place in the file. */
const listed = (title: string, texts: readonly string[]): string[] =>
  texts.length === 0
    ? []
    : [`${title}:`, ...texts.flatMap((text) => text.split("\n")).map((line) => `  ${line}`)];

function standingLine({ standing }: ChangePlan, notes: number): string[] {
  const ofNotes = notes > 0 && `${counted(notes, "note")} (--details shows all)`;
  const ofInventory = standing && `${counted(standing.count, "warning")} (${standing.command})`;
  const parts = [ofInventory, ofNotes].filter(Boolean).join(" and ");
  return parts === "" ? [] : [`Unchanged since ${standing?.since ?? "the last up"}: ${parts}`];
}

/** Returns the changes below their headings. Statements are wrapped, but values are not, so that they can be searched and copied. */
export function changeLines(plan: ChangePlan, width: number, details: boolean): string[] {
  const shown = shownEntries(plan, details);
  const isLarge = !details && plan.hosts.length + plan.leaving.length > LARGE_FLEET;
  const sections = (Object.keys(HEADINGS) as Heading[]).flatMap((heading) => {
    const all = shown.filter((entry) => headingOf(entry) === heading);
    if (all.length === 0) return [];
    const isWhole = details || NAMES_ALL.includes(heading);
    // A list of rules or of lost connections is not cut, because a reviewer approves each of them.
    const mostLines = details || heading === "outside" ? Infinity : SHOWN_LINES;
    const variants = isWhole ? all : foldVariants(all, heading);
    const blocks = groupBy(
      isLarge && heading !== "outside" ? foldAlike(variants) : variants,
      ({ hosts }) => hosts.join(),
      ([{ hosts }], entries) => {
        const namesAll = isLarge
          ? WEIGHTY.includes(heading) && hosts.length <= LARGE_FLEET
          : isWhole || entries.some(({ isEdit }) => isEdit);
        const { text, isShortened } = nameHosts(hosts, plan, namesAll ? Infinity : SHOWN_HOSTS);
        const lines = entries
          .flatMap((entry) => entryLines(entry, width, mostLines))
          .map((line) => (details ? singleLine(line) : clip(singleLine(line), SHOWN_COLUMNS)));
        return { lines: block(text, lines, width), isShortened };
      },
    );
    return [{ lines: [`${HEADINGS[heading]}:`], isShortened: false }, ...blocks];
  });
  const hasFolded = !details && plan.entries.some(isConsequence);
  return [
    ...sections.flatMap(({ lines }) => lines),
    ...(isLarge && sections.some(({ isShortened }) => isShortened) ? [NOT_ALL_NAMED] : []),
    ...(hasFolded ? [FOLDED] : []),
  ];
}

/** Other detail only repeats what the screen says elsewhere. */
const isConsequence = ({ isDetail, isEdit, section }: PlanEntry): boolean =>
  isDetail === true && !isEdit && section !== "unprobed";

const FOLDED =
  "Not listed: files, variables and rules that follow from this (--details shows all).";

/** Leaves out the detail unless it is asked for, and names the host of each loopback address. */
function shownEntries({ entries, loopbacks = {} }: ChangePlan, details: boolean): PlanEntry[] {
  const withNames = (text: string): string => withHostNames(text, loopbacks);
  return mergeEntries(
    entries.flatMap(({ isDetail, short, ...entry }) => {
      if (isDetail && !details) return [];
      if (short !== undefined && !details) return { ...entry, name: undefined, text: short };
      return { ...entry, text: withNames(entry.text), lines: entry.lines?.map(withNames) };
    }),
  );
}

/** Removes the section of values from a text that contains plans. */
export function withoutValues(text: string): string {
  return text.replace(new RegExp(`^${HEADINGS.values}:\n(  .*\n)*`, "gm"), "");
}

/** Puts the hosts before their only change if that fits, and otherwise above their changes. */
function block(hosts: string, lines: readonly string[], width: number): string[] {
  if (hosts === "") return lines.map((line) => `  ${line}`);
  const joined = `  ${hosts}: ${lines[0]}`;
  if (lines.length === 1 && columnsOf(joined) <= width) return [joined];
  return [...wrap(`${hosts}:`, width, "  ", "  "), ...lines.map((line) => `    ${line}`)];
}

/** Names the hosts, or those of the fleet that are not among them if that is shorter. */
function nameHosts(hosts: readonly string[], { hosts: fleet, voters }: ChangePlan, shown: number) {
  const others = fleet.filter((host) => !hosts.includes(host));
  const isMost = hosts.length + others.length === fleet.length && others.length < hosts.length / 2;
  const named = (names: readonly string[], start = "") => ({
    text: start + hostList(names, shown, voters),
    isShortened: isCut(names, shown, voters),
  });
  if (hosts.length <= SHOWN_HOSTS || !isMost) return named(hosts);
  return named(others, others.length === 0 ? `all ${hosts.length} hosts` : "all hosts except ");
}

function entryLines(entry: SharedChange, width: number, mostLines: number): string[] {
  const { hosts, name, text, lines = [] } = entry;
  if (name === undefined) return hosts.length > 0 ? wrap(text, width - 4, "", "  ") : [text];
  const more = lines.length - mostLines;
  const shown =
    more > 1
      ? [...lines.slice(0, mostLines), `and ${more} more lines: --details shows all`]
      : lines;
  return [`${name}: ${text}`, ...shown.map((line) => `  ${line}`)];
}

/** Merges the entries of a value that differs from host to host, such as each host's own address. */
function foldVariants(entries: readonly SharedChange[], heading: Heading): SharedChange[] {
  return groupBy(
    entries,
    ({ name, text, isEdit }) => `${isEdit} ${name ?? text}`,
    ([first], variants) => {
      // Firewalls differ only in their hosts' own addresses, but other access is approved host by host.
      const isAccess = heading === "outside" && !first.name?.startsWith("firewall");
      const isWhole = first.isEdit ?? (isAccess || first.hosts.length === 0);
      return isWhole ? variants : joinVariants(first, variants);
    },
  ).flat();
}

/** Merges the hosts' entries that differ only in names and numbers, such as those of their jobs. */
function foldAlike(entries: readonly SharedChange[]): SharedChange[] {
  return groupBy(
    entries,
    ({ hosts, name, text, lines = [] }) =>
      `${name} ${hosts.length === 0 ? text : patternOf([text, ...lines].join("\n"), hosts)}`,
    ([first], variants) => (first.hosts.length === 0 ? variants : joinVariants(first, variants)),
  ).flat();
}

function joinVariants(
  first: SharedChange,
  variants: readonly SharedChange[],
): readonly SharedChange[] {
  if (variants.length <= SHOWN_VARIANTS) return variants;
  const hosts = [...new Set(variants.flatMap((variant) => variant.hosts))].sort();
  const text = `${first.text} (on ${first.hosts[0]}; --details shows the others)`;
  return [{ ...first, hosts, text }];
}
