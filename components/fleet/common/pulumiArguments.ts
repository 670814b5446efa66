/** Reads a command line of Pulumi, so that the value of an option is never taken for an option. Pure. */

/** One option with its value, one group of switches, or one plain word. */
export interface Argument {
  /** The one or two words as they were given. */
  readonly words: readonly string[];
  /** Long names, such as `yes` and `target` for `-yt URN`. The value belongs to the last one. Empty for a plain word. */
  readonly names: readonly string[];
  readonly value?: string;
}

const LETTERS: Readonly<Record<string, string>> = {
  t: "target",
  x: "exclude",
  s: "stack",
  C: "cwd",
  m: "message",
  c: "config",
  p: "parallel",
  v: "verbose",
  y: "yes",
  f: "skip-preview",
  d: "debug",
  r: "refresh",
  j: "json",
  e: "emoji",
};

/** These options take the next word as their value, unless they have one after `=`. */
const WITH_VALUE: ReadonlySet<string> = new Set([
  "target",
  "target-replace",
  "replace",
  "exclude",
  "stack",
  "cwd",
  "message",
  "config",
  "config-file",
  "parallel",
  "verbose",
  "plan",
  "save-plan",
  "policy-pack",
  "import-file",
  "policy-pack-config",
  "secrets-provider",
  "color",
  "client",
  "exec-kind",
  "exec-agent",
  "event-log",
  "tracing",
  "profiling",
  "memprofilerate",
  "otel-traces",
]);

/** Reads `--target X`, `--target=X`, `-t X`, `-tX`, `-t=X` and `-yt X`. */
export function parseArguments(words: readonly string[]): Argument[] {
  const parsed: Argument[] = [];
  for (let index = 0; index < words.length; index++) {
    const word = words[index] ?? "";
    const { names, value } = optionsIn(word);
    const next = words[index + 1];
    if (value === undefined && next !== undefined && WITH_VALUE.has(names.at(-1) ?? "")) {
      parsed.push({ words: [word, next], names, value: next });
      index += 1;
    } else parsed.push({ words: [word], names, value });
  }
  return parsed;
}

function optionsIn(word: string): Omit<Argument, "words"> {
  const [, long, value] = /^--([a-z-]+)(?:=(.*))?$/s.exec(word) ?? [];
  if (long !== undefined) return { names: [long], value };
  const names: string[] = [];
  for (let index = 1; /^-[a-zA-Z]/.test(word) && index < word.length; index++) {
    const name = LETTERS[word.charAt(index)] ?? word.charAt(index);
    const rest = word.slice(index + 1);
    names.push(name);
    if (rest !== "" && (WITH_VALUE.has(name) || rest.startsWith("=")))
      return { names, value: rest.replace(/^=/, "") };
  }
  return { names };
}

/** Returns the values that any of these options were given, in their order. */
export function valuesOf(given: readonly Argument[], ...options: string[]): string[] {
  return given.flatMap(({ names, value }) =>
    value && options.includes(names.at(-1) ?? "") ? [value] : [],
  );
}

/** Returns whether any of these switches is on. */
export function hasSwitch(given: readonly Argument[], ...switches: string[]): boolean {
  return given.some(({ names, value = "true" }) =>
    names.some(
      (name, index) =>
        switches.includes(name) && (index < names.length - 1 || /^(1|t|true)$/i.test(value)),
    ),
  );
}

/** Returns the words of these options as they were given. */
export function wordsOf(given: readonly Argument[], ...options: string[]): string[] {
  return given.flatMap(({ words, names, value = "" }) => {
    const name = names.at(-1) ?? "";
    if (!options.includes(name)) return [];
    return names.length === 1 ? words : [`--${name}`, value];
  });
}
