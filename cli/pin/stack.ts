/** Opens the stack whose pins are read and written. Its settings need not be valid yet. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { isEmpty } from "../../components/fleet/settings/kinds";
import { type ProgramName, programPinnedBy, PROGRAMS } from "../../components/host/pinnedPrograms";
import { parseJson } from "../../components/shared/json";
import { ownSetting } from "../../components/shared/pulumiFiles/ownSetting";
import { configText, isRecord } from "../../components/shared/pulumiFiles/projectFile";
import { type SettingTexts } from "../shared/programPins/pins";
import { mirrorSites, type Sites } from "../shared/programPins/source";
import { stackForInventory } from "../shared/stack/choice";
import { readStackConfig } from "../shared/stack/config";
import { readStackFiles } from "../shared/stack/files";
import { goOnWithout } from "../shared/stack/mistakes";
import { siblingOf } from "../shared/stack/name";
import { UsageError } from "../shared/terminal/usageError";

export interface PinStack {
  readonly name: string;
  readonly file: string;
  readonly settings: SettingTexts;
  /** Names of the settings that Pulumi merges with an ESC environment's. */
  readonly imported: readonly string[];
}

const ENCRYPTED = "[secret]";

/**
 * Reads the named or the chosen stack.
 * @throws UsageError without a stack, and for one that takes its pins from another
 */
export function openStack(named: string | undefined): PinStack {
  const name = named ?? stackForInventory(undefined).stack;
  if (name === undefined)
    throw new UsageError(
      "there is no stack to pin for",
      "run this in the project's folder, with --stack if it has several",
    );
  const { file, values, imported, unopened } = readStackFiles(name);
  if (unopened) goOnWithout(unopened.error);
  const shard = parseJson(values.get("shard") ?? "");
  if (isRecord(shard) && typeof shard["voters"] === "string")
    throw new UsageError(
      `${file}: this stack takes its pins from the stack with the voters`,
      commandLine({ stack: siblingOf(name, shard["voters"]) }, "pin"),
    );
  return { name, file, settings: values, imported };
}

/**
 * Returns the mirror to ask, or undefined for the vendors.
 * @throws UsageError if it is no URL, or encrypted and Pulumi cannot decrypt it
 */
export function mirrorOf(stack: PinStack, given: string | undefined): Sites | undefined {
  const set = given ?? (stack.settings.get("mirror") || undefined);
  if (set === undefined) return undefined;
  const url = set === ENCRYPTED ? readStackConfig(stack.name, true).get("p2p:mirror") : set;
  if (url !== undefined && /^https?:\/\/./.test(url)) return mirrorSites(url, set === ENCRYPTED);
  throw new UsageError(`${given === undefined ? "p2p:mirror" : "--mirror"}: expected an HTTP URL`);
}

/** @throws UsageError if the program's setting is not in the stack's file as text, so that a pin there would replace it */
export function refuseForeign(
  { file, settings, imported }: PinStack,
  text: string,
  name: ProgramName,
): void {
  const [feature] = PROGRAMS[name].setting;
  const effective = settings.get(feature) ?? "";
  if (effective === ENCRYPTED)
    throw new UsageError(`${file}: p2p:${feature} is encrypted as a whole, and cannot be edited`);
  const isDefault = ["", "off"].includes(effective) || isEmpty(parseJson(effective));
  if (!isDefault && !imported.includes(feature) && ownSetting(text, feature).value === undefined)
    throw new UsageError(
      `p2p:${feature} is set in Pulumi.yaml; a pin in ${file} would replace all of it`,
      `move it to ${file}`,
    );
}

/** Returns the settings as they would be with the file's new text. */
export function settingsAfter({ settings, imported }: PinStack, text: string): SettingTexts {
  const edited = Object.values(PROGRAMS).flatMap(({ setting: [feature] }) => {
    const { value } = ownSetting(text, feature);
    if (value === undefined) return [];
    const base = imported.includes(feature) ? parseJson(settings.get(feature) ?? "") : undefined;
    return [[feature, configText(mergeOver(base, hideSecrets(value)))] as const];
  });
  return new Map([...settings, ...edited]);
}

/** Merges as Pulumi does: mappings key by key, while any other value replaces the base. */
function mergeOver(base: unknown, value: unknown): unknown {
  if (!isRecord(base) || !isRecord(value)) return value;
  const merged = Object.entries(value).map(([key, one]) => [key, mergeOver(base[key], one)]);
  return { ...base, ...Object.fromEntries(merged) };
}

function hideSecrets(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value), (_, one: unknown) =>
    isRecord(one) && typeof one["secure"] === "string" ? ENCRYPTED : one,
  );
}

/** Returns the mistakes in the settings, or with `name` only those in that program's pin. */
export function mistakesIn(settings: SettingTexts, name?: ProgramName): string[] {
  const names = [...settings.keys()];
  const { mistakes, missing } = readSettings({ names, get: (key) => settings.get(key) });
  if (name === undefined) return [...mistakes, ...missing];
  return mistakes.filter((mistake) => programPinnedBy(mistake.split(": ")[0] ?? "") === name);
}
