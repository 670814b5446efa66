/** Splits a line into words. Ansible and ssh differ in escapes and comments. */

/** Matches one word with its quoted parts and escaped characters. A lone quote matches too, and is an error. */
const SHELL_WORD = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s"'\\])+|\S/gs;
const SHELL_PART = /"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/gs;
const BEFORE_COMMENT = /^(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^"'\\#])*(?=#)/s;
const CONFIG_WORD = /(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.?|[^\s"'\\])+|\S/gs;
const CONFIG_PART = /"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|\\(["'\\ ])/gs;

/**
 * Splits like Python's `shlex.split`, which Ansible uses for host lines and ssh arguments.
 * @returns undefined if a quote is not closed
 */
export function shellWords(text: string): string[] | undefined {
  const words = text.match(SHELL_WORD) ?? [];
  if (words.some((word) => /^["'\\]$/.test(word))) return undefined;
  return words.map((word) =>
    word.replace(
      SHELL_PART,
      (_, double?: string, single?: string, escaped?: string) =>
        double?.replace(/\\(["\\])/g, "$1") ?? single ?? escaped ?? "",
    ),
  );
}

/** Splits a command as a shell does, for which only a word that starts with `#` begins a comment. */
export function commandWords(text: string): string[] | undefined {
  const comment = text.matchAll(SHELL_WORD).find(([word]) => word.startsWith("#"));
  return shellWords(text.slice(0, comment?.index));
}

/** For `shlex`, a comment begins at any `#` outside quotes, even within a word. */
export function withoutShellComment(line: string): string {
  return BEFORE_COMMENT.exec(line)?.[0] ?? line;
}

/**
 * Splits the arguments of a line of an ssh_config. A word that starts with `#` begins a comment.
 * @returns undefined if a quote is not closed
 */
export function configWords(text: string): string[] | undefined {
  const all = [...(text.match(CONFIG_WORD) ?? [])];
  const comment = all.findIndex((word) => word.startsWith("#"));
  const words = comment < 0 ? all : all.slice(0, comment);
  if (words.some((word) => /^["']$/.test(word))) return undefined;
  return words.map((word) =>
    word.replace(
      CONFIG_PART,
      (_, double?: string, single?: string, escaped?: string) =>
        (double ?? single)?.replace(/\\(["'\\])/g, "$1") ?? escaped ?? "",
    ),
  );
}
