/** Runs the documented commands for a running fleet on a lab's hosts. */

import { commandsToRun } from "../docs/commandsToRun";
import { type TeamProject } from "./teamProject";

const NAMES = {
  "gpu-7": "h2",
  h4: "h2",
  HOST: "h2",
  NAME: "h2",
  "vast-*": "h*",
  "vast-1": "h2",
  "vast-3": "h2",
  d1: "h2",
  MONITOR: "h1",
};

/** In this order: commands that restart a daemon come before the `up` that waits for it. */
const PARTS = [
  "status",
  "logs",
  "outputs",
  "preview",
  "ci preview",
  "ci drift",
  "trust",
  "ssh",
  "exec",
  "up",
] as const;

/** Commands with these words are tested elsewhere. */
const ELSEWHERE: readonly string[] = [
  // Need monitors: test/cli/monitors.slow.test.ts.
  "--history",
  // Need a tailnet: test/cli/orphans.slow.test.ts and provisioning.test.ts.
  "onstart",
  "onstart-env",
  // Needs a forge: test/cli/workflowRun.soak.test.ts.
  "--allow-red",
  // Need a GPU, or a kernel of their own. Other documented commands cover `fleet exec`.
  "nvidia-smi",
  "dmesg",
  // Needs a self-managed node: selfManaged.test.ts.
  "node",
  // Needs a service: services.test.ts.
  "--service",
];
/** Mentioned in a sentence without its hosts, which are required. */
const NAMED = "fleet trust";

/** These commands run until they are interrupted. */
const isEndless = (words: readonly string[]): boolean =>
  words.some((word) => word === "--watch" || word === "-f");

export function fleetCommands(): string[][] {
  const commands = PARTS.flatMap((part) => commandsToRun("fleet", part, NAMES))
    .filter((words) => words.join(" ") !== NAMED)
    .filter((words) => !words.some((word) => ELSEWHERE.includes(word)))
    .map((words) => [...words, ...answersOf(words)]);
  return [...new Map(commands.map((words) => [senseOf(words), words])).values()];
}

/** Without `--stack prod`, because that stack is already selected, and without `--yes`. */
const senseOf = (words: readonly string[]): string =>
  words.filter((word) => !["--stack", "prod", "--yes"].includes(word)).join(" ");

/** Answers to prompts. */
function answersOf(words: readonly string[]): string[] {
  const isAsked = ["trust", "up"].includes(words[1] ?? "") && !words.includes("--yes");
  return isAsked ? ["--yes"] : [];
}

/** Runs a command to its end; an endless one until its first output. @returns errors */
export async function faultOf(project: TeamProject, words: readonly string[]): Promise<string[]> {
  const ending = new AbortController();
  let first = "";
  const onLine = (line: string): void => {
    if (line.startsWith("stack: ")) return;
    first ||= line;
    ending.abort();
  };
  const options = isEndless(words) ? { signal: ending.signal, onLine } : {};
  const { code, stdout, stderr } = await project
    .runWith(options, ...words)
    .catch((error: Error) => {
      if (!ending.signal.aborted) throw error;
      return { code: /^(fleet|error): /.test(first) ? 1 : 0, stdout: first, stderr: "" };
    });
  return code === 0 ? [] : [`${words.join(" ")}: ${code}\n${stdout}\n${stderr}`];
}
