/** Renders the status page's problems, each with its step. Pure. */

import { plural } from "../../components/fleet/common/amounts";
import { type NextStep, sortSteps } from "../../components/fleet/next/nextStep";
import { actionsOf } from "../../components/fleet/next/render";
import { patternOf } from "../../components/fleet/report/foldRecap";
import { clipMiddle, columnsOf } from "../../components/shared/columns";
import { escapeHtml } from "../../components/shared/html";
import { singleLine } from "../../components/shared/untrusted";
import { type Attention } from "../shared/advice/attention";
import { type Concern } from "../shared/health/concern";
import { fold, foldedList, hostLink, HOSTS_ID, idOf, linked, small } from "./html";

const SHOWN_PROBLEMS = 5;
/** A problem takes about this many lines of a phone before its step, so that both fit on the first screen. */
const OPEN_LINES = 6;
const PHONE_COLUMNS = 38;

/** @param rows the hosts that the table of hosts has */
export function problemSection({ concerns, steps }: Attention, rows: ReadonlySet<string>): string {
  const items = concerns.map((one) => problemItem(one, rows));
  const ofNotes = sortSteps(steps.filter((step) => !concerns.some(({ next }) => next === step)));
  const problems = foldedList("problems", "problems", items, SHOWN_PROBLEMS);
  const others = ofNotes.map((step) => stepBox(step, idOf("step", patternOf(step.advice, []))));
  return `${problems}${others.join("")}\n`;
}

function problemItem(concern: Concern, rows: ReadonlySet<string>): string {
  const { details = [], hosts = [], next } = concern;
  const text = singleLine(concern.text);
  const id = idOf("problem", `${hosts[0] ?? ""} ${patternOf(text, [])}`);
  const target = hosts.length > 1 ? `${id}-hosts` : HOSTS_ID;
  const short = clipMiddle(text, OPEN_LINES * PHONE_COLUMNS);
  const line = (one: string): string => small(linked(one, target));
  const shown = details.slice(0, fitting([short, ...details]) - 1);
  const hidden = [...(short === text ? [] : [text]), ...details.slice(shown.length)];
  const names = hosts.map((name) => (rows.has(name) ? hostLink(name) : escapeHtml(name)));
  const ofHosts = hosts.length > 1 ? `<small id="${target}">${names.join(", ")}</small>` : "";
  const contents = [
    ...(short === text ? [] : ["more of the text"]),
    ...(shown.length < details.length ? [plural(details.length - shown.length, "detail")] : []),
    ...(hosts.length > 1 ? [plural(hosts.length, "host")] : []),
  ];
  const more =
    contents.length === 0
      ? ""
      : fold(
          `${id}-more`,
          `Show ${new Intl.ListFormat("en").format(contents)}`,
          hidden.map(line).join("") + ofHosts,
        );
  const [only = ""] = hosts;
  const toRow = hosts.length === 1 && rows.has(only) ? ` ${hostLink(only, "Details")}` : "";
  const cause = `<div>${linked(short, target)}${toRow}${shown.map(line).join("")}${more}</div>`;
  return cause + (next ? stepBox(next, `${id}-step`, target) : "");
}

/** Counts the texts that fit into the open lines. The first always does. */
function fitting(texts: readonly string[]): number {
  let lines = 0;
  const over = texts.findIndex(
    (text) => (lines += Math.ceil(columnsOf(text) / PHONE_COLUMNS)) > OPEN_LINES,
  );
  return over < 0 ? texts.length : Math.max(over, 1);
}

function stepBox(step: NextStep, id: string, target?: string): string {
  const actions = actionsOf(step).map(({ advice, command }, index) => {
    const line = command ? `<pre tabindex="0"><code>${escapeHtml(command)}</code></pre>` : "";
    return `<p>${index === 0 ? "<b>Next:</b> " : ""}${linked(advice, target)}</p>${line}`;
  });
  return `<div class="next" id="${id}">${actions.join("")}</div>`;
}
