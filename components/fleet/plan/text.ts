/** Renders the plan. A preview, `fleet deploy` and a pull request's comment all show these lines. Pure. */

import { clip, columnsOf, wrap } from "../../shared/columns";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { singleLine } from "../../shared/untrusted";
import { counted } from "../report/amounts";
import { type ChangePlan, type SharedChange, type Section, SECTIONS } from "./types";

const SHOWN_HOSTS = 6;
/** Without `--details`, a change has at most this many further lines, and a line at most this many columns. */
const SHOWN_LINES = 8;
const SHOWN_COLUMNS = 400;
/** A value that changes in more ways than this is shown for its first hosts only. */
const SHOWN_VARIANTS = 3;

/** These sections name every host, however many there are. */
const NEVER_SHORTENED: readonly Section[] = ["irreversible", "installs", "restarts", "off"];

/** Returns the hosts that have an entry in one of these sections. */
function hostsIn({ entries }: ChangePlan, ...sections: Section[]): string[] {
  const found = entries.filter(({ section }) => sections.includes(section));
  return [...new Set(found.flatMap(({ hosts }) => hosts))];
}

/** Returns a text such as `3 hosts to change, 1 to leave`, or undefined if nothing changes. */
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
  const countIn = (wanted: Section) => entries.filter(({ section }) => section === wanted).length;
  // These are not counted, because only a preview sees the keys and rules that a change needs, and `fleet diff` does not.
  const hasOutside = entries.some(
    ({ section, hosts }) => section === "outside" || (section === "irreversible" && !hosts.length),
  );
  const parts = [
    changing.length > 0 && `${counted(changing.length, "host")} to change`,
    leaving.length > 0 && `${counted(leaving.length, "host")} to leave`,
    hasOutside && "changes outside the hosts",
    countIn("settings") > 0 && counted(countIn("settings"), "other setting"),
    countIn("leftOut") > 0 && `${counted(countIn("leftOut"), "part")} not checked`,
  ];
  return parts.filter(Boolean).join(", ") || undefined;
}

/**
 * Returns the plan's lines. Statements about hosts are wrapped, but values are not, so that they can be searched and copied.
 * @param details shows every value and every changed line
 */
export function planLines(plan: ChangePlan, width: number, details = false): string[] {
  const sections = (Object.keys(SECTIONS) as Section[]).flatMap((section) => {
    const all = plan.entries.filter((entry) => entry.section === section);
    if (all.length === 0) return [];
    const isWhole = details || NEVER_SHORTENED.includes(section);
    const blocks = groupBy(
      isWhole ? all : foldVariants(all),
      ({ hosts }) => hosts.join(),
      ([{ hosts }], entries) =>
        block(
          nameHosts(hosts, plan.hosts, isWhole || section === "inventory"),
          changeLines(entries, width, details),
          width,
        ),
    );
    return [`${SECTIONS[section]}:`, ...blocks.flat()];
  });
  const unprobed = hostsIn(plan, "unprobed").length;
  const none =
    unprobed === 0
      ? "no changes to the fleet"
      : `no changes, but ${counted(unprobed, "host")} could not be probed`;
  return [`Plan: ${summarizePlan(plan) ?? none}.`, ...sections];
}

/** Removes the section of values from a text that contains plans. */
export function withoutValues(text: string): string {
  return text.replace(new RegExp(`^${SECTIONS.values}:\n(  .*\n)*`, "gm"), "");
}

/** Puts the hosts before their only change if that fits, and otherwise above their changes. */
function block(hosts: string, lines: readonly string[], width: number): string[] {
  if (hosts === "") return lines.map((line) => `  ${line}`);
  const joined = `  ${hosts}: ${lines[0]}`;
  if (lines.length === 1 && columnsOf(joined) <= width) return [joined];
  return [...wrap(`${hosts}:`, width, "  ", "  "), ...lines.map((line) => `    ${line}`)];
}

/** Names the hosts, or those of the fleet that are not among them if that is shorter. */
function nameHosts(hosts: readonly string[], fleet: readonly string[], isWhole: boolean): string {
  const others = fleet.filter((host) => !hosts.includes(host));
  const isMost = hosts.length + others.length === fleet.length && others.length < hosts.length / 2;
  const listed = (names: readonly string[]) => hostList(names, isWhole ? Infinity : SHOWN_HOSTS);
  if (hosts.length <= SHOWN_HOSTS || !isMost) return listed(hosts);
  return others.length === 0 ? `all ${hosts.length} hosts` : `all hosts except ${listed(others)}`;
}

function changeLines(entries: readonly SharedChange[], width: number, details: boolean): string[] {
  return entries
    .flatMap(({ hosts, name, text, lines = [] }) => {
      if (name === undefined) return hosts.length > 0 ? wrap(text, width - 4, "", "  ") : [text];
      const more = details ? 0 : lines.length - SHOWN_LINES;
      const shown =
        more > 1
          ? [...lines.slice(0, SHOWN_LINES), `and ${more} more lines: --details shows all`]
          : lines;
      return [`${name}: ${text}`, ...shown.map((line) => `  ${line}`)];
    })
    .map((line) => (details ? singleLine(line) : clip(singleLine(line), SHOWN_COLUMNS)));
}

/** Merges the entries of a value that differs from host to host, such as each host's own address. */
function foldVariants(entries: readonly SharedChange[]): SharedChange[] {
  return groupBy(
    entries,
    ({ name, text }) => name ?? text,
    ([first], variants) => {
      if (variants.length <= SHOWN_VARIANTS || first.hosts.length === 0) return variants;
      const hosts = [...new Set(variants.flatMap((variant) => variant.hosts))].sort();
      const text = `${first.text} (on ${first.hosts[0]}; --details shows the others)`;
      return [{ ...first, hosts, text }];
    },
  ).flat();
}
