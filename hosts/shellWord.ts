/** Quotes texts for a POSIX shell. */

import { escapeControls } from "./finding";

/** Quotes a text as one argument of a command that a person reads, and only if it needs quotes. */
export function shellWord(text: string): string {
  const plain = escapeControls(text);
  return /^[\w@%+=:,./~-]+$/.test(plain) ? plain : singleQuoted(plain);
}

/** Quotes any text exactly. */
export const singleQuoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
