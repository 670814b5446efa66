/** Which resources the engine's `--target` and `--exclude` leave out. Pure. */

// A short option may follow others that take no value, and its own value may follow without a space.
const TARGET = /^(?:--target(?:-replace)?(?:=|$)|-[yfdrje]*t=?)(.+)?$/;
const EXCLUDE = /^(?:--exclude(?:=|$)|-[yfdrje]*x=?)(.+)?$/;

export const isTargetOption = (word: string): boolean => TARGET.test(word) || EXCLUDE.test(word);

/**
 * @param line the engine's command line
 * @returns false also where the line does not tell
 */
export function isLeftOutBy(line: string, urn: string): boolean {
  const words = line.split(" ");
  const valuesOf = (option: RegExp): string[] =>
    words.flatMap((word, index) => {
      const match = option.exec(word);
      return match ? (match[1] ?? words[index + 1] ?? []) : [];
    });
  const matches = (glob: string): boolean => patternOf(glob).test(urn);
  if (valuesOf(EXCLUDE).some(matches)) return true;
  if (words.some((word) => word.startsWith("--target-dependents"))) return false;
  const targets = valuesOf(TARGET);
  return targets.length > 0 && !targets.some(matches);
}

/** As in Pulumi, `**` matches anything, and `*` anything but a colon. */
function patternOf(glob: string): RegExp {
  const source = glob
    .replace(/[.+?^${}()|[\]\\]/g, "\\$&")
    .replace(/\*\*?/g, (stars) => (stars === "*" ? "[^:]*" : ".*"));
  return new RegExp(`^${source}$`);
}
