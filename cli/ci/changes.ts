/** Describes in words what a preview would change, for a pull request's comment. */

import { groupBy } from "../../components/fleet/report/groupBy";
import { hostList } from "../../components/fleet/report/hostList";
import { type PlannedStep } from "./events";
import { shownValue } from "./hideSecrets";
import { type Change, specChanges, type WrittenSpec } from "./specChanges";

/** The key with which Pulumi marks secrets and other special values in JSON. */
const SIGNATURE_KEY = "4dabf18193072939515e22adb298388d";

const HOSTS = 12;
/** The comment lists at most this many hosts or resources with changes of their own. */
const GROUPS = 15;
/** Each of them gets at most this many lines. */
const LINES = 16;
const WIDTH = 160;
/** With more different hosts than this, those whose changes are merely similar are merged too. */
const APART = 3;

interface Group {
  readonly title: string;
  readonly changes: readonly Change[];
}

/** Returns the changes as lines of text, or an empty text if nothing changes. */
export function describeChanges(steps: readonly PlannedStep[]): string {
  const hosts = groupBy(steps.filter(isOfHost), hostOf, ([first], phases) => ({
    title: hostOf(first),
    changes: phases.flatMap(phaseChanges),
  }));
  const others = steps.filter((step) => !isOfHost(step) && !step.type.startsWith("p2p:"));
  const groups = [
    ...sameHosts(hosts.filter(({ changes }) => changes.length > 0)),
    ...others.map(resourceChanges),
  ];
  const rest = groups.length - GROUPS;
  return [
    ...groups.slice(0, GROUPS).flatMap(groupLines),
    ...(rest > 0 ? [`… ${rest} more hosts or resources`] : []),
  ].join("\n");
}

/**
 * Merges hosts with the same changes. Among many hosts it also merges those that differ only in addresses and numbers.
 */
function sameHosts(hosts: readonly Group[]): Group[] {
  const titles = (members: readonly Group[]) =>
    hostList(members.map(({ title }) => title).sort(), HOSTS);
  const same = (key: (group: Group) => string, more: (first: Group) => string) =>
    groupBy(hosts, key, ([first], members) => {
      const isOne = members.every(({ changes }) => textOf({ changes }) === textOf(first));
      return { title: `${titles(members)}${isOne ? "" : more(first)}`, changes: first.changes };
    });
  const groups = same(textOf, () => "");
  return groups.length <= APART
    ? groups
    : same(
        (group) =>
          textOf(group)
            .replaceAll(group.title, "~")
            .replace(/[0-9a-f]*\d[0-9a-f]*/g, "~"),
        ({ title }) => ` (similar; shown: ${title})`,
      );
}

const textOf = ({ changes }: Pick<Group, "changes">): string => JSON.stringify(changes);

function groupLines({ title, changes }: Group): string[] {
  // One port is in several options and variables.
  const lines = groupBy(
    changes,
    ({ name, text, lines: own }) => (own.length > 0 ? name : text),
    ([{ text, lines: own }], members) => [
      `  ${[...new Set(members.map(({ name }) => name))].join(", ")}: ${text}`.trimEnd(),
      ...own.map((line) => `    ${line}`),
    ],
  ).flat();
  const rest = lines.length - LINES;
  return [title, ...lines.slice(0, LINES), ...(rest > 0 ? [`  … ${rest} more lines`] : [])].map(
    (line) => (line.length <= WIDTH ? line : `${line.slice(0, WIDTH - 1)}…`),
  );
}

/** Matches the end of the name of a host's command. A host has one for each phase. */
const PHASE = /-(prepare|secrets|join|activate)$/;

const isOfHost = ({ type, urn, name }: PlannedStep): boolean =>
  type === "command:remote:Command" && urn.includes("p2p:components:P2pHost$") && PHASE.test(name);

const hostOf = ({ name }: PlannedStep): string => name.replace(PHASE, "");

function phaseChanges({ name, before, after }: PlannedStep): readonly Change[] {
  const wanted = specIn(after["stdin"]);
  if (wanted && "waiting" in wanted) return [];
  const [, phase] = PHASE.exec(name) ?? [];
  if (phase === "secrets") return [{ name: "secret files", text: "written again", lines: [] }];
  if (phase === "join") return [{ name: "tailnet", text: "logged in", lines: [] }];
  return wanted === undefined ? [] : specChanges(specIn(before["stdin"]), wanted);
}

/** Parses a command's input, or returns undefined if it is not known yet. */
function specIn(stdin: unknown): WrittenSpec | undefined {
  const isKnown = typeof stdin === "string" && stdin.startsWith("{");
  return isKnown ? (JSON.parse(stdin) as WrittenSpec) : undefined;
}

const DONE: Readonly<Record<string, string>> = {
  create: "new",
  delete: "deleted",
  replace: "replaced",
};

function resourceChanges({ op, type, name, before, after }: PlannedStep): Group {
  const done = DONE[op];
  const title = `${type.split(":").at(-1) ?? type} ${name}${done === undefined ? "" : `: ${done}`}`;
  if (done !== undefined && op !== "replace") return { title, changes: [] };
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  const changes = keys.flatMap((key) => {
    const [old = "", now = ""] = [before[key], after[key]].map((value) => plain(key, value));
    return old === now ? [] : [{ name: key, text: `${old} → ${now}`, lines: [] }];
  });
  return { title, changes };
}

function plain(name: string, value: unknown): string {
  if (value === undefined || value === null) return "none";
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return text.includes(SIGNATURE_KEY) ? "(secret)" : shownValue(name, text);
}
