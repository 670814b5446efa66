/** Commands in the docs and in the workflows of `fleet init`. */

import { parse } from "yaml";
import { filesIn, read } from "./pages";

export interface DocumentedCommand {
  /** `docs/start/install.md: fleet check` */
  readonly where: string;
  /** Without prefixes: npx, sudo, variables. */
  readonly words: readonly string[];
  /** In a code block, to be pasted; commands within a sentence may lack arguments. */
  readonly isWhole: boolean;
}

const PROGRAMS: readonly string[] = ["fleet", "pulumi", "npm"];
/** The first is generated in a different notation for arguments; decisions describe the past. */
const NOT_TO_RUN = /^docs\/(reference\/public\.md|decisions\/)/;

/** Every command of `fleet`, `pulumi` and `npm`, in the order of the docs. */
export function documentedCommands(): DocumentedCommand[] {
  const documents = [
    "README.md",
    "CONTRIBUTING.md",
    "lab/engine/README.md",
    "lab/engine/COMPARISON.md",
    "lab/README.md",
    ...filesIn("docs", ".md").filter((page) => !NOT_TO_RUN.test(page)),
  ];
  const workflows = [...filesIn("cli/init/github", ".yml"), "examples/gitlab-ci.yml"];
  return [
    ...documents.flatMap((file) => commandsOfMarkdown(file, read(file))),
    ...workflows.flatMap((file) => told(file, commandsOfYaml(read(file)), true)),
  ];
}

export function commandsOfMarkdown(file: string, markdown: string): DocumentedCommand[] {
  const fences = /^ *```(\w*)\n([\s\S]*?)^ *```$/gm;
  const blocks = [...markdown.matchAll(fences)].flatMap(([, language, text = ""]) =>
    language === "yaml" ? commandsOfYaml(text) : commandsOfShell(text),
  );
  const spans = [...markdown.replaceAll(fences, "").matchAll(/`([^`]+)`/g)];
  const mentions = spans.flatMap(([, text = ""]) => commandsOfShell(text.replaceAll("\n", " ")));
  return [...told(file, blocks, true), ...told(file, mentions, false)];
}

function told(file: string, found: readonly string[][], isWhole: boolean): DocumentedCommand[] {
  return found.map((words) => ({ where: `${file}: ${words.join(" ")}`, words, isWhole }));
}

/** Any text in it may be a shell command. */
function commandsOfYaml(text: string): string[][] {
  const textsOf = (value: unknown): string[] =>
    typeof value === "string"
      ? [value]
      : typeof value === "object" && value !== null
        ? Object.values(value).flatMap(textsOf)
        : [];
  return textsOf(parse(text)).flatMap(commandsOfShell);
}

/** Quoted words, command separators, comments, and other words. */
const TOKENS = /"[^"]*"|'[^']*'|&&|\|\||[;|\n]|#.*|(?:[^\s"';|]|(?<=\S)["'])+/g;

export function commandsOfShell(text: string): string[][] {
  const commands: string[][] = [[]];
  for (const [token] of text.replaceAll("\\\n", " ").matchAll(TOKENS)) {
    if (/^(&&|\|\||[;|\n>])$/.test(token)) commands.push([]);
    else if (!token.startsWith("#")) commands.at(-1)?.push(token.replace(/^(["'])(.*)\1$/, "$2"));
  }
  return commands.flatMap((words) => {
    const command = words.slice(words.findIndex((word) => !/^(\w+=.*|npx|sudo)$/.test(word)));
    return PROGRAMS.includes(command[0] ?? "") && command.length > 1 ? [command] : [];
  });
}
