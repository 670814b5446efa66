/** Expands `p2p:ringrift` into entries of three other settings, before their schemas read them. Pure. */

import { isMapping } from "../../../hosts/mapping";
import { suggestFrom } from "../../../hosts/suggestions";
import { isLoop } from "../../host/notes/loop";
import { RINGRIFT_COPIES } from "../../ringrift/copies";
import { RINGRIFT_ENV } from "../../ringrift/daemon";
import { LOOP_NAME, RINGRIFT_SERVICES } from "../../ringrift/loop";
import { IMPLIED_RULES } from "./features/copies";
import { type RingRiftSettings } from "./features/ringrift";
import { isOff } from "./kinds";

const PRESET_SETTINGS = ["env", "services", "copies"] as const;
export type PresetSetting = (typeof PRESET_SETTINGS)[number];

type Mapping = Readonly<Record<string, unknown>>;
/** The three settings as they are written, possibly with mistakes. */
export type PresetEntries = Readonly<Record<PresetSetting, unknown>>;

/** One value of the three settings, as it would be written. */
export interface PresetValue {
  /** It starts with the setting, such as `["copies", "games", "into"]`. */
  readonly path: readonly string[];
  readonly value: unknown;
  readonly from: "ringrift" | "own";
}

export interface Expansion {
  readonly entries: PresetEntries;
  /** It is empty without the preset. */
  readonly origins: readonly PresetValue[];
}

const LOOP = RINGRIFT_SERVICES[LOOP_NAME];
const PRESET_RULES: Mapping = { ...RINGRIFT_COPIES, ...IMPLIED_RULES };

export function isPresetSetting(name: string | undefined): name is PresetSetting {
  return PRESET_SETTINGS.some((one) => one === name);
}

const asMapping = (value: unknown): Mapping => (isMapping(value) ? value : {});
const asTexts = (value: unknown): string[] => [value ?? []].flat().map(String);

/**
 * Returns whether a service runs the training loop. A script may hide its command, so its port and variables count too.
 */
function runsLoop({ command, ports, env }: Mapping): boolean {
  const words = asTexts(command);
  // With this option, the script only prints the state of a running loop.
  if (words.length === 0 || words.some((word) => word.includes("--status"))) return false;
  return (
    isLoop(words) ||
    LOOP.ports.some((port) => asTexts(ports).includes(String(port))) ||
    Object.keys(LOOP.env).every((name) => name in asMapping(env))
  );
}

/** Returns the name of a written service that runs the training loop. */
function writtenLoop(services: unknown): string | undefined {
  const all = asMapping(services);
  return [LOOP_NAME, ...Object.keys(all)].find((name) => runsLoop(asMapping(all[name])));
}

export function expandPreset(preset: RingRiftSettings | null, own: PresetEntries): Expansion {
  if (preset === null) return { entries: own, origins: [] };
  const origins: PresetValue[] = [];

  /** Mappings are merged key by key. Any other own value replaces the default, also a list. */
  const merge = (path: readonly string[], base: unknown, given: unknown): unknown => {
    const value = given ?? base;
    if (!isMapping(value)) {
      const from = given === undefined || given === null ? "ringrift" : "own";
      if (value !== undefined) origins.push({ path, value, from });
      // The schema judges a key without a value, unless it has a default.
      return value ?? given;
    }
    const [below, above] = [new Map(entriesOf(base)), new Map(entriesOf(given))];
    const keys = new Set([...below.keys(), ...above.keys()]);
    return Object.fromEntries(
      [...keys].map((key) => [key, merge([...path, key], below.get(key), above.get(key))]),
    );
  };

  /**
   * Merges one setting's own entries over the defaults.
   * @param removable entries that `off` removes, although the setting's schema does not know that word
   */
  const expand = (setting: PresetSetting, defaults: Mapping, removable: Mapping = {}): unknown => {
    const merged = merge([setting], defaults, own[setting]);
    if (!isMapping(merged)) return merged;
    const isRemoved = (name: string) => Object.hasOwn(removable, name) && isOff(merged[name]);
    return Object.fromEntries(Object.entries(merged).filter(([name]) => !isRemoved(name)));
  };

  // A loop that is written under another name takes the place of ours, so that there is no second one.
  const services = preset.loop ? { [writtenLoop(own.services) ?? LOOP_NAME]: LOOP } : {};
  const entries = {
    env: expand("env", RINGRIFT_ENV, RINGRIFT_ENV),
    services: expand("services", services, RINGRIFT_SERVICES),
    copies: expand("copies", PRESET_RULES),
  };
  return { entries, origins };
}

const entriesOf = (value: unknown) => Object.entries(asMapping(value));

/** Returns the daemon's variables that the preset has supplied. */
export function presetVariables(origins: readonly PresetValue[] = []): Record<string, string> {
  return Object.fromEntries(
    origins.flatMap(({ path: [setting, name = ""], value, from }) =>
      setting === "env" && from === "ringrift" ? [[name, String(value)]] : [],
    ),
  );
}

/** Returns a sentence for each `off` that removes no rule, probably because of a typing error. */
export function uselessRemovals(origins: readonly PresetValue[] = []): string[] {
  const known = Object.keys(PRESET_RULES);
  return origins.flatMap(({ path: [setting, name = "", key], value }) => {
    if (setting !== "copies" || key !== undefined || !isOff(value) || known.includes(name))
      return [];
    const { hint = `It has ${known.join(", ")}.` } = suggestFrom(known)(name);
    return [`p2p:copies.${name}: p2p:ringrift has no such rule to turn off. ${hint}`];
  });
}
