/** Compares entries that a stack has written out, as an earlier `fleet init` did, with today's defaults. Pure. */

import { RINGRIFT_COPIES } from "../../ringrift/copies";
import { RINGRIFT_ENV } from "../../ringrift/daemon";
import { LOOP_NAME, RINGRIFT_SERVICES } from "../../ringrift/loop";
import { type RingRiftSettings } from "./features/ringrift";
import { asMapping, asTexts, type PresetEntries, PRESET_RULES, writtenLoop } from "./preset";

const PAGE = "docs/operate/services.md#ringrifts-defaults";
const LISTS = { files: "pattern", exclude: "exclusion" };

/** Returns one sentence, or undefined if the stack has none of these entries, or they lack nothing. */
export function presetLacks(
  preset: RingRiftSettings | null,
  own: PresetEntries,
): string | undefined {
  const rules = asMapping(own.copies);
  // An entry without `from` overrides single keys on purpose.
  const written = Object.keys(PRESET_RULES).filter((name) => "from" in asMapping(rules[name]));
  const loop = writtenLoop(own.services);
  if (written.length === 0 && loop === undefined) return undefined;
  // A written list replaces the default's, so it stays behind even with the preset.
  const patterns = written.flatMap((name) => lackingPatterns(name, rules[name], preset !== null));
  const ofLoop = loop === undefined || preset?.loop ? [] : lackingInLoop(own, loop);
  const delivery =
    loop === undefined ? [] : ["the delivery of the loop's evaluations to the daemon"];
  const lacks = preset
    ? [...patterns, ...ofLoop]
    : [...patterns, ...lackingEntries(own), ...ofLoop, ...delivery];
  if (lacks.length === 0) return undefined;
  const setting = loop === undefined ? "{loop: false}" : "true";
  const first = preset && ofLoop.length === 0 ? "" : `set p2p:ringrift to ${setting}, and `;
  return `compared with RingRift's defaults, the written entries lack ${lacks.join(", ")}: ${first}delete the keys that you have not changed (${PAGE})`;
}

function lackingPatterns(name: string, rule: unknown, hasPreset: boolean): string[] {
  return Object.entries(LISTS).flatMap(([key, noun]) => {
    const given = asMapping(rule)[key];
    if (hasPreset && given === undefined) return [];
    const lacking = missingFrom(asTexts(given), asTexts(asMapping(PRESET_RULES[name])[key]));
    return named(noun, lacking).map((text) => `${text} in ${name}`);
  });
}

function lackingEntries({ env, copies }: PresetEntries): string[] {
  const variables = missingFrom(namesIn(env), Object.keys(RINGRIFT_ENV));
  const rules = missingFrom(namesIn(copies), Object.keys(RINGRIFT_COPIES));
  return [...named("rule", rules), ...named("variable", variables)];
}

function lackingInLoop({ env, services }: PresetEntries, loop: string): string[] {
  const entry = asMapping(asMapping(services)[loop]);
  const defaults = RINGRIFT_SERVICES[LOOP_NAME];
  const set = [...namesIn(env), ...namesIn(entry["env"])];
  return [
    ...named("loop's variable", missingFrom(set, Object.keys(defaults.env))),
    ...named("loop's port", missingFrom(asTexts(entry["ports"]), asTexts(defaults.ports))),
  ];
}

const namesIn = (value: unknown): string[] => Object.keys(asMapping(value));

const missingFrom = (present: readonly string[], wanted: readonly string[]): string[] =>
  wanted.filter((one) => !present.includes(one));

/** Names the missing things. A long list is cut, so that the sentence stays short. */
function named(noun: string, names: readonly string[]): string[] {
  const [first, ...others] = names;
  if (first === undefined) return [];
  if (others.length === 0) return [`the ${noun} ${first}`];
  return [`the ${noun}s ${first} and ${others.length > 1 ? `${others.length} more` : others[0]}`];
}
