/** Splits a service's command. No shell runs it, so what only a shell understands is refused. Pure. */

const TOKEN = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\]+)|(\s+)|(.)/gs;
const SHELL_SYNTAX = /[|&;<>()$`*?]|^[~#]/;

const WITHOUT_SHELL = 'a command without shell syntax (for a shell, write [sh, -c, "…"])';

/** Returns the words, split and unquoted as by sh, or else what was expected. */
export function splitCommand(text: string): { words: string[] } | { expected: string } {
  const words: string[] = [];
  let word: string | undefined;
  for (const [, single, double, escaped, bare, blank, stray] of `${text.trim()} `.matchAll(TOKEN)) {
    if (stray !== undefined) return { expected: "a command whose quotes are closed" };
    const isExpanded = /[$`]/.test(double?.replace(/\\./gs, "") ?? "");
    if (isExpanded || SHELL_SYNTAX.test(bare ?? "") || blank?.includes("\n"))
      return { expected: WITHOUT_SHELL };
    if (blank === undefined) {
      const piece = single ?? double?.replace(/\\(["\\$`])/g, "$1") ?? escaped ?? bare ?? "";
      word = (word ?? "") + piece;
    } else if (word !== undefined) {
      words.push(word);
      word = undefined;
    }
  }
  return word === undefined ? { words } : { expected: "a command that does not end with \\" };
}
