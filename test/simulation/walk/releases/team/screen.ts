/** Reads a screen as an operator does. Every phrase that the walk understands is in this file. */

/** Pulumi prints this. What stands above it is a plan, and promises nothing. */
export const RUN_BEGINS = "Updating (stack):";

const HOST = String.raw`[hw]\d+`;
const HOSTS = `${HOST}(?:, ${HOST})*`;
const OUTCOME = "failed|unreachable|held|deferred";

const PROMISE = "claims nothing new";
const STAYS = /^(failed|unreachable)|will not switch by itself|works on with an older release/;

/** Each of these matches some hosts, and what is said of them. A later one says more than an earlier one. */
const RECAP_LINE = new RegExp(
  String.raw`^ *(?<said>${OUTCOME}) +(?:\d+ )?(?<hosts>${HOSTS})`,
  "gm",
);
const TABLE_ROW = new RegExp(
  String.raw`^(?<hosts>${HOST}) +(?<said>(?:done|${OUTCOME})\b.*(?:\n +.*)*)`,
  "gm",
);
const NOTICE = new RegExp(`(?<hosts>${HOSTS}): (?<said>${PROMISE}|will not switch by itself)`, "g");
const EXPIRY = /\b(\d+) hours\b/;
const WAIT_FOR_MAC = /\b(\d+) minutes\b/;

const FLAG = String.raw` --(?:limit|stack|folder) [\w,'*-]+| --[\w-]+`;
const COMMAND = new RegExp(String.raw`npx fleet (up|install \w+|deploy \w+)\b((?:${FLAG})*)`, "g");
const WAY_BACK = /^To go back\b.*$/gm;
const PLACEHOLDER = "COMMIT";

export interface Statement {
  /**
   * `drained`: it takes no job on its present release. `stays`: it goes on with that release. `late`: it has not changed
   * yet, and nothing more is said.
   */
  readonly kind: "drained" | "stays" | "late";
  /** It needs another command to change. */
  readonly isHeld: boolean;
  /** The drain ends after this time. */
  readonly hours: number;
  /** The drain waits this long for the Mac's installation. */
  readonly minutes: number;
}

/** Returns what a screen says of each host that it names. */
export function statementsIn(text: string): Map<string, Statement> {
  const ending = text.replace(/^Plan:[^]*/m, sinceRun);
  const flowing = inOneLine(ending);
  const numberOf = (phrase: RegExp) => Number(phrase.exec(flowing)?.[1] ?? Infinity);
  const limits = { hours: numberOf(EXPIRY), minutes: numberOf(WAIT_FOR_MAC) };
  const found = [
    ...ending.matchAll(TABLE_ROW),
    ...ending.matchAll(RECAP_LINE),
    ...flowing.matchAll(NOTICE),
  ];
  const statements = new Map<string, Statement>();
  for (const { hosts = "", said = "" } of found.map(({ groups }) => groups ?? {})) {
    const kind = kindOf(inOneLine(said));
    const isHeld = said.startsWith("held");
    if (kind)
      for (const host of hosts.split(", ")) statements.set(host, { kind, isHeld, ...limits });
  }
  return statements;
}

function kindOf(said: string): Statement["kind"] | undefined {
  if (said.includes(PROMISE)) return "drained";
  if (STAYS.test(said)) return "stays";
  return said.startsWith("done") ? undefined : "late";
}

const inOneLine = (text: string): string => text.replace(/\s+/g, " ");

const sinceRun = (text: string): string => text.slice(Math.max(0, text.indexOf(RUN_BEGINS)));

/** Returns the words of the printed commands that lead on, in their order. */
export function commandsIn(text: string): string[][] {
  const ending = sinceRun(text).replace(WAY_BACK, "");
  // A long line goes on in the next one, which is indented.
  return [...ending.replace(/\n +(?!npx )/g, " ").matchAll(COMMAND)]
    .map(([, verb, flags]) => `${verb}${flags}`.replaceAll("'", "").split(" "))
    .filter((words) => !words.includes(PLACEHOLDER));
}

/** Returns whether a command's `--limit`, if it has one, includes the host. */
export function includes(words: readonly string[], host: string): boolean {
  const limit = words.find((_, index) => words[index - 1] === "--limit");
  return (limit ?? "*")
    .split(",")
    .some((pattern) => new RegExp(`^${pattern.replaceAll("*", ".*")}$`).test(host));
}
