/** Finds the values that change on a host, from what the host reports. Pure. */

import { shownLine, shownValue } from "../../../hosts/secrets";
import { type DriftText } from "../../host/drift";
import { type Installed } from "../../host/facts/installed";
import { shownName } from "../../host/serviceNames";
import { type Change } from "../common/planTypes";
import { withoutStarter } from "../leader/part";
import { withoutFileDigests } from "./hideSecrets";

/** We join these values with commas, so they are compared item by item. All others are plain text. */
const LISTS = ["--peers", "--relay-peers", "RINGRIFT_P2P_VOTERS", "RINGRIFT_P2P_BOOTSTRAP_SEEDS"];

/** The plan shows the commit under its own name. */
const COMMIT_VARIABLE = "RINGRIFT_BUILD_VERSION";

export const LEAD_CHECK = "check at the start whether another host leads";
export const PROVIDER_COMMANDS = "commands that rent or destroy machines";

type Command = Installed["daemon"];
type Values = Readonly<Record<string, string | undefined>>;

/** Compares the daemon's user, folder, options and variables. */
export function daemonChanges(now: Installed, wanted: Installed): Change[] {
  const valuesOf = ({ manager, user, folder, daemon }: Installed): Values => ({
    "service manager": manager,
    user,
    folder,
    ...daemonValues(daemon),
  });
  return differences(valuesOf(now), valuesOf(wanted));
}

/** Says in words what the lead adds to the daemon's command and to its PATH, which nobody could judge by their texts. */
function daemonValues({ argv, environment }: Command): Values {
  const folders = environment["PATH"]?.split(":");
  const others = folders?.filter((folder) => !folder.endsWith("/no-providers"));
  const rest = withoutStarter(argv);
  return {
    ...commandValues({ argv: rest, environment }),
    PATH: others?.join(":"),
    [LEAD_CHECK]: rest.length < argv.length ? "on" : "off",
    [PROVIDER_COMMANDS]: others?.length === folders?.length ? "allowed" : "blocked",
  };
}

/** Compares the commands of these services. Those that the host lacks are drift, and are left out here. */
export function serviceChanges(
  now: Installed,
  wanted: Installed,
  names: readonly string[],
): Change[] {
  return names.flatMap((name) => {
    const [before, after] = [now.services[name], wanted.services[name]];
    if (!before || !after) return [];
    return differences(commandValues(before), commandValues(after), `service ${shownName(name)} `);
  });
}

/** Splits a command into its options, its other words and its variables, so that only what differs is shown. */
function commandValues({ argv, environment }: Command): Values {
  const values: Record<string, string[]> = {};
  let name = "command";
  for (const word of argv) {
    const [, option, given] = /^(--[^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    name = option ?? name;
    const value = option === undefined ? word : given;
    (values[name] ??= []).push(...(value === undefined ? [] : [value]));
  }
  const options = Object.entries(values).map(
    ([key, words]) => [key, words.length === 0 ? "on" : words.join(" ")] as const,
  );
  return { ...Object.fromEntries(options), ...environment, [COMMIT_VARIABLE]: undefined };
}

/** Returns a change for each name whose value differs. */
export function differences(before: Values, after: Values, prefix = ""): Change[] {
  return Object.keys({ ...before, ...after })
    .filter((name) => before[name] !== after[name])
    .map((name) => ({ name: prefix + name, text: transition(name, before[name], after[name]) }));
}

function transition(name: string, before: string | undefined, after: string | undefined): string {
  if (before && after && withoutFileDigests(before) === withoutFileDigests(after))
    return "the file with the new secret";
  if (!LISTS.includes(name) || !before || !after)
    return `${literal(name, before)} → ${literal(name, after)}`;
  const [was, is] = [before.split(","), after.split(",")];
  const changed = [
    ...was.filter((item) => !is.includes(item)).map((item) => `-${shownValue(name, item)}`),
    ...is.filter((item) => !was.includes(item)).map((item) => `+${shownValue(name, item)}`),
  ];
  return changed.join(" ") || "in a different order";
}

/** Returns a value as one line. It is quoted if its ends or its line breaks would not be visible otherwise. */
function literal(name: string, value: string | undefined): string {
  if (value === undefined) return "(not set)";
  const shown = shownValue(name, value);
  return /^$|^\s|\s$|[\n\t\u2192]/.test(shown) ? JSON.stringify(shown) : shown;
}

/** Matches a digest, which says nothing to a person. */
const DIGEST = /^(?:older: |edited: )?[0-9a-f]{12,}$/;

/** Turns a difference that the probe has found into a change. */
export function driftChange({ what, is, want, detail }: DriftText): Change {
  const wanted = DIGEST.test(want) ? "as configured" : shownValue(what, want);
  const isRewritten =
    (DIGEST.test(is) && DIGEST.test(want)) || (is === "edited" && want === "present");
  const text = isRewritten ? "new content" : `${shownValue(what, is)} → ${wanted}`;
  return { name: what, text, ...(detail ? { lines: detail.split("\n").map(shownLine) } : {}) };
}
