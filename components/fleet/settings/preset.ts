/** Expands `p2p:ringrift` into entries of three other settings, before their schemas read them. Pure. */

import { isLoop } from "../../host/notes/loop";
import { RINGRIFT_COPIES } from "../../ringrift/copies";
import { RINGRIFT_ENV } from "../../ringrift/daemon";
import { LOOP_NAME, RINGRIFT_SERVICES } from "../../ringrift/loop";
import { IMPLIED_RULES } from "./features/copies";
import { type RingRiftSettings } from "./features/ringrift";
import { isMapping, isOff } from "./kinds";

export const PRESET_SETTINGS = ["env", "services", "copies"] as const;
export type PresetSetting = (typeof PRESET_SETTINGS)[number];

type Mapping = Readonly<Record<string, unknown>>;
/** The three settings as they are written, possibly with mistakes. */
export type Entries = Readonly<Record<PresetSetting, unknown>>;

export interface Expansion {
  readonly entries: Entries;
  /** The values that the preset has supplied, by full key, such as `copies.games.into`. */
  readonly supplied: Mapping;
}

export function isPresetSetting(name: string | undefined): name is PresetSetting {
  return PRESET_SETTINGS.some((one) => one === name);
}

/** Returns the name of a written service that runs the training loop. */
export function writtenLoop(services: unknown): string | undefined {
  const names = Object.entries(isMapping(services) ? services : {})
    .filter(([, entry]) => isMapping(entry) && isLoop([entry["command"]].flat().map(String)))
    .map(([name]) => name);
  return names.includes(LOOP_NAME) ? LOOP_NAME : names[0];
}

/** A loop that is written under another name takes the place of ours, so that there is never a second one. */
export function defaultsFor(own: Entries, hasLoop: boolean): Record<PresetSetting, Mapping> {
  const name = writtenLoop(own.services) ?? LOOP_NAME;
  return {
    env: RINGRIFT_ENV,
    services: hasLoop ? { [name]: RINGRIFT_SERVICES[LOOP_NAME] } : {},
    copies: { ...RINGRIFT_COPIES, ...IMPLIED_RULES },
  };
}

export function expandPreset(preset: RingRiftSettings | null, own: Entries): Expansion {
  if (preset === null) return { entries: own, supplied: {} };
  const supplied: Record<string, unknown> = {};

  /** Mappings are merged key by key. Any other own value replaces the default, also a list. */
  const merge = (key: string, base: unknown, given: unknown): unknown => {
    if (!isMapping(base)) return given ?? (supplied[key] = base);
    const over = given ?? {};
    // The schema reports it.
    if (!isMapping(over)) return over;
    const merged = Object.entries(base).map(([name, value]) => [
      name,
      merge(`${key}.${name}`, value, over[name]),
    ]);
    return { ...over, ...Object.fromEntries(merged) };
  };

  const defaults = defaultsFor(own, preset.loop);
  const expand = (setting: PresetSetting, removable: Mapping): unknown => {
    const given = own[setting] ?? {};
    if (!isMapping(given)) return given;
    const removed = Object.keys(removable).filter((name) => isOff(given[name]));
    return merge(setting, without(defaults[setting], removed), without(given, removed));
  };
  const entries = {
    env: expand("env", RINGRIFT_ENV),
    services: expand("services", RINGRIFT_SERVICES),
    // Their schema knows `off`, and has to see it for the rule that it would add by itself.
    copies: expand("copies", {}),
  };
  return { entries, supplied };
}

function without(entries: Mapping, names: readonly string[]): Mapping {
  return Object.fromEntries(Object.entries(entries).filter(([name]) => !names.includes(name)));
}
