/** The documented commands as a reader would paste them, with a test's names in place of the examples. */

import { documentedCommands } from "./documentedCommands";
import { mistakeIn } from "./fleetParser";

/** The parser accepts these commands without hosts, because `--limit` may name them instead. */
const LACKS_HOSTS = /^fleet (restart|drain)( --(?!limit).*)?$/;

/** Placeholders: hosts, files and words in capitals. */
export type Names = Readonly<Record<string, string>>;

/**
 * Each command once, without those that a sentence only names: they lack an argument.
 * @param program such as `fleet`
 * @param part its subcommands, such as `status` or `sync vast`
 * @throws Error where none is documented
 */
export function commandsToRun(program: string, part: string, names: Names = {}): string[][] {
  const beginning = [program, ...part.split(" ")];
  const all = documentedCommands()
    .map(({ words }) => words)
    .filter((words) => beginning.every((word, index) => words[index] === word))
    .map((words) =>
      words
        .filter((word) => !word.startsWith("2>"))
        .map((word, index, kept) =>
          kept[index - 1] === "--stack" ? "prod" : replaced(word, names),
        ),
    );
  const isWhole = (words: readonly string[]): boolean =>
    program !== "fleet" ||
    (!LACKS_HOSTS.test(words.join(" ")) && mistakeIn({ words, isWhole: true }) === undefined);
  const found = [...new Map(all.map((words) => [JSON.stringify(words), words])).values()].filter(
    isWhole,
  );
  if (found.length === 0) throw new Error(`no document names ${beginning.join(" ")}`);
  return found;
}

/** Also in lists: `vast-*,h1`. */
function replaced(word: string, names: Names): string {
  const parts = word.split(",").map((name) => names[name] ?? name);
  return parts.join(",");
}
