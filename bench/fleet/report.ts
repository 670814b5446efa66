/** docs/performance.md and its picture. What the page says of other scenarios, numbers of hosts and tools stays. */

import { availableParallelism } from "node:os";
import { median } from "../median";
import { type Measured } from "./measure";
import { PROFILE, profileOf } from "./profile";
import { type Result } from "./result";

/** A line of a table, as it is written there. */
interface Row extends Omit<Result, "runs"> {
  readonly seconds: string;
  readonly spread: string;
  readonly ratio: string;
  readonly processor: string;
  readonly onHosts: string;
  readonly memory: string;
}

const EARLIER = " (earlier run)";
const FAILED = ", which failed";
const ORDER = ["plain ssh", "pyinfra", "Ansible", "this project"];
const HEADER =
  "| | median | from–to | of the quickest | processor here | on each host | memory here |";
const ON = `on ${availableParallelism()} cores`;

const secondsOf = ({ runs }: Result): number => median(runs.map((run) => run.seconds));

/** @param floor seconds of the quickest in the same run */
function rowOf({ hosts, scenario, contender, runs }: Result, floor: number): Row {
  const of = (key: Exclude<keyof Measured, "failed" | "probe">) =>
    median(runs.map((run) => run[key]));
  const seconds = runs.map((run) => run.seconds);
  return {
    hosts,
    scenario,
    contender: contender + (runs.some(({ failed }) => failed) ? FAILED : ""),
    seconds: `${of("seconds").toFixed(1)} s`,
    spread:
      runs.length === 1
        ? "one run"
        : `${Math.min(...seconds).toFixed(1)}–${Math.max(...seconds).toFixed(1)}`,
    ratio: (of("seconds") / floor).toFixed(1),
    processor: `${of("processor").toFixed(1)} s`,
    onHosts: `${(of("hosts") / hosts).toFixed(2)} s`,
    memory: `${Math.round(of("memory") / 2 ** 20)} MB`,
  };
}

function rowsOf(page: string): Row[] {
  let [scenario, hosts] = ["", 0];
  return page.split("\n").flatMap((line) => {
    const [, title] = /^## (.*)$/.exec(line) ?? [];
    if (title !== undefined) scenario = title.charAt(0).toLowerCase() + title.slice(1);
    hosts = Number(/^(\d+) hosts:$/.exec(line)?.[1] ?? hosts);
    const cells = line.split("|").map((cell) => cell.trim());
    const [, contender = "", seconds = "", spread = "", ratio = "", ...costs] = cells;
    const [processor = "", onHosts = "", memory = ""] = costs;
    return seconds.endsWith(" s")
      ? [{ scenario, hosts, contender, seconds, spread, ratio, processor, onHosts, memory }]
      : [];
  });
}

function table(rows: readonly Row[]): string {
  const lines = rows.map(
    ({ contender, seconds, spread, ratio, processor, onHosts, memory }) =>
      `| ${[contender, seconds, spread, ratio, processor, onHosts, memory].join(" | ")} |`,
  );
  return [HEADER, "| --- | ---: | ---: | ---: | ---: | ---: | ---: |", ...lines].join("\n");
}

function unique<T>(values: readonly T[]): T[] {
  return [...new Set(values)];
}

/** Bars of the medians of one scenario; the text has the colour of the page it is on. */
function picture(rows: readonly Row[]): string {
  const most = Math.max(...rows.map(({ seconds }) => parseFloat(seconds)));
  const bars = rows.map(({ contender, hosts, seconds }, index) => {
    const y = index * 22 + 4;
    const width = Math.max(1, Math.round((parseFloat(seconds) / most) * 330));
    const label = `${contender}, ${hosts} hosts`;
    const fill = contender.startsWith("this project") ? "#2f81f7" : "#8b949e";
    return `<text x="210" y="${y + 13}" text-anchor="end">${label}</text><rect x="218" y="${y}" width="${width}" height="16" fill="${fill}"/><text x="${226 + width}" y="${y + 13}">${seconds}</text>`;
  });
  const height = rows.length * 22 + 8;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 620 ${height}" font-family="sans-serif" font-size="12"><style>text{fill:#1f2328}@media(prefers-color-scheme:dark){text{fill:#e6edf3}}</style>${bars.join("")}</svg>\n`;
}

/** The page's rows with the new ones in the place of those that they replace; other rows of their table are marked. */
function merge(known: readonly Row[], measured: readonly Row[]): Row[] {
  const tableOf = ({ scenario, hosts }: Row): string => [scenario, hosts].join();
  const nameOf = ({ contender }: Row): string => contender.replace(EARLIER, "");
  const keyOf = (row: Row): string => [tableOf(row), nameOf(row).replace(FAILED, "")].join();
  const tables = new Set(measured.map(tableOf));
  const marked = known.map((row) =>
    tables.has(tableOf(row)) ? { ...row, contender: nameOf(row) + EARLIER } : row,
  );
  const rows = new Map([...marked, ...measured].map((row) => [keyOf(row), row]));
  const place = ({ contender }: Row): number =>
    ORDER.findIndex((name) => contender.startsWith(name));
  return [...rows.values()].sort((a, b) => a.hosts - b.hosts || place(a) - place(b));
}

/**
 * @param before the page so far; one that was measured on another number of cores is dropped
 * @param results of one scenario in one lab
 */
export function reportOf(
  before: string,
  results: readonly Result[],
): { readonly page: string; readonly picture: string } {
  const [tables = "", profile = ""] = before.includes(ON) ? before.split(PROFILE) : [];
  const floor = Math.min(...results.map(secondsOf));
  const all = merge(
    rowsOf(tables),
    results.map((result) => rowOf(result, floor)),
  );
  const parts = unique(all.map(({ scenario }) => scenario)).flatMap((scenario) => [
    `## ${scenario.charAt(0).toUpperCase()}${scenario.slice(1)}`,
    ...unique(all.map(({ hosts }) => hosts)).flatMap((hosts) => {
      const these = all.filter((one) => one.hosts === hosts && one.scenario === scenario);
      return these.length > 0 ? [`${hosts} hosts:`, table(these)] : [];
    }),
  ]);
  const others = median(results.flatMap(({ runs }) => runs.map((run) => run.others)));
  const busy =
    others < 0.05
      ? ""
      : `\n\n**Other programs took ${Math.round(others * 100)} % of the cores meanwhile, so all times are too long**; how the tools compare with each other is what counts.`;
  const head = `# Performance

\`npm run bench -- fleet\` writes this page: hosts of the lab ${ON}, which the controller and all hosts share. They run systemd; of containers without it, more fit on one machine. All tools make the same of a host, take turns on the same hosts, and look at 50 at a time or more. Plain ssh only logs in and runs \`true\`. Memory is that of all processes of the controller together. The daemons of real hosts do not take the controller's cores, so these call each other less often and stop at once, and a run begins when they are quiet. From 100 hosts on, the real CLI [saves its state once](operations.md#size-of-the-state-and-duration-of-a-run), at the end.

The setting that changes on all hosts is one of the voters, so every daemon restarts. All tools restart one worker first, then voters one at a time and workers eight at a time, and wait until each answers. This project also checks the quorum around each voter, and restarts workers meanwhile. In "a file and the daemon", a file was edited and the daemon stopped, so all start at once.

The rows of a table are from one run. A row marked as earlier keeps the ratio of its own run. Different tables may come from machines of different speed. "On each host" is processor time, the login and the host's daemon included.${busy}

![Seconds to look at all hosts when there is nothing to change](performance.svg)`;
  return {
    page: [head, ...parts, profileOf(profile, results)].join("\n\n"),
    picture: picture(all.filter(({ scenario }) => scenario === "nothing to change")),
  };
}
