/** Lets `--target` and its relatives take the URNs of 0.1.0 and 0.2.0. */

import { FLEET_TYPE } from "../../components/fleet/record";
import { ANY_FLEET, dependentsOf, isFormer, spellingsOf, type Stored } from "./formerUrns";

/** Runs a Pulumi command and returns its output; throws if the command fails. */
type Pulumi = (...args: string[]) => string | Promise<string>;

/** One or two words of the command line. */
interface Argument {
  readonly words: readonly string[];
  /** Only of the options in `SHORT` and `WITH_URN`. */
  readonly option?: { readonly name: string; readonly value: string; readonly switches: string };
}

const TARGETS = ["target", "target-replace"];
const WITH_URN = [...TARGETS, "replace", "exclude"];
/** Pulumi's options with a value that have a letter. */
const SHORT: Readonly<Record<string, string>> = {
  ...{ t: "target", x: "exclude", s: "stack", C: "cwd" },
  ...{ m: "message", c: "config", p: "parallel", v: "verbose" },
};
const DEPENDENTS = /^--target-dependents(=(1|t|true))?$/i;

/**
 * @param args of `pulumi up` or `pulumi preview`
 * @param pulumi is asked for the state, and only if the arguments name resources
 */
export async function withCurrentUrns(args: readonly string[], pulumi: Pulumi): Promise<string[]> {
  const given = parse(args);
  const valuesOf = (...names: string[]): string[] =>
    given.flatMap(({ option }) => (option && names.includes(option.name) ? [option.value] : []));
  if (valuesOf(...WITH_URN).length === 0) return [...args];
  const place = ["stack", "cwd"].flatMap((name) => valuesOf(name).map((one) => `--${name}=${one}`));
  const state = await readState(() => pulumi("stack", "export", ...place));
  const spell = (value: string): string[] => spellingsOf(value, state ?? []);

  const words = given.flatMap(({ words, option }) => {
    if (!option || !WITH_URN.includes(option.name)) return words;
    const values = spell(option.value);
    if (values.length === 1 && values[0] === option.value) return words;
    const switches = option.switches === "" ? [] : [`-${option.switches}`];
    return [...switches, ...values.map((value) => `--${option.name}=${value}`)];
  });
  const targets = valuesOf(...TARGETS);
  if (state === undefined || targets.length === 0 || !lacksFleet(state, targets)) return words;
  // Pulumi creates no parent that is not a target. All resources depend on this one, so Pulumi must not add dependents.
  const hasDependents = words.some((word) => DEPENDENTS.test(word));
  const more = hasDependents ? dependentsOf(targets.flatMap(spell), state).flatMap(spell) : [];
  const added = [ANY_FLEET, ...more].map((value) => `--target=${value}`);
  return [...words.filter((word) => !DEPENDENTS.test(word)), ...added];
}

/** Whether the run has to create the component, and the targets do not say so themselves. */
function lacksFleet(state: readonly Stored[], targets: readonly string[]): boolean {
  if (state.some(({ type }) => type === FLEET_TYPE)) return false;
  if (targets.some((one) => one.includes(`${FLEET_TYPE}::`))) return false;
  const isNew = state.every(({ type }) => type.startsWith("pulumi:"));
  return isNew || [...targets, ...state.map(({ urn }) => urn)].some(isFormer);
}

/** @returns undefined if it cannot be read; the run itself then says why */
async function readState(exported: () => ReturnType<Pulumi>): Promise<Stored[] | undefined> {
  try {
    const state = JSON.parse(await exported()) as { deployment?: { resources?: Stored[] } };
    return state.deployment?.resources ?? [];
  } catch {
    return undefined;
  }
}

/** Reads `--target X`, `--target=X`, `-t X`, `-tX`, `-t=X` and `-yt X`. */
function parse(args: readonly string[]): Argument[] {
  const names = [...WITH_URN, ...Object.values(SHORT)];
  const short = new RegExp(`^-([a-zA-Z]*?)([${Object.keys(SHORT).join("")}])(?:=?(.+))?$`, "s");
  const parsed: Argument[] = [];
  for (let index = 0; index < args.length; index++) {
    const word = args[index] ?? "";
    const [, long, afterLong] = /^--([a-z-]+)(?:=(.*))?$/s.exec(word) ?? [];
    const [, switches = "", letter = "", afterLetter] = short.exec(word) ?? [];
    const [name = "", attached] = [long ?? SHORT[letter], afterLong ?? afterLetter];
    const value = attached ?? args[index + 1];
    if (!names.includes(name) || value === undefined) parsed.push({ words: [word] });
    else {
      const words = attached === undefined ? [word, value] : [word];
      parsed.push({ words, option: { name, value, switches } });
      index += words.length - 1;
    }
  }
  return parsed;
}
