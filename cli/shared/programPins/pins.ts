/** Reads the pins in a stack's settings, and decides what replaces them. Pure. */

import { isTurnedOff } from "../../../components/fleet/settings/kinds";
import {
  MACHINE_TYPES,
  type MachineType,
  PROGRAM_NAMES,
  type ProgramName,
  programOf,
  PROGRAMS,
  settingOf,
} from "../../../components/host/pinnedPrograms";
import { parseJson } from "../../../components/shared/json";
import { isRecord } from "../../../components/shared/pulumiFiles/projectFile";
import { suggestFrom } from "../../../hosts/suggestions";
import { UsageError } from "../terminal/usageError";
import { isChecksum, isVersion } from "./releases";
import { PinError } from "./site";
import { type Checksums } from "./source";

/** Has the settings by name without `p2p:`, and mappings as JSON. They may be incomplete or wrong. */
export type SettingTexts = ReadonlyMap<string, string>;

export interface Pin {
  readonly version: string;
  readonly sha256: Checksums;
}

export interface PinRequest {
  readonly name: ProgramName;
  /** With null, the newest version is wanted. */
  readonly version: string | null;
}

const within = (value: unknown, key: string): unknown => (isRecord(value) ? value[key] : undefined);

function valueAt(settings: SettingTexts, [top = "", ...rest]: readonly string[]): unknown {
  return rest.reduce(within, parseJson(settings.get(top) ?? ""));
}

/** Returns a program's pin without malformed checksums, such as placeholders, or null if it has no valid version. */
export function currentPin(settings: SettingTexts, name: ProgramName): Pin | null {
  const at = (...keys: string[]) => String(valueAt(settings, [...PROGRAMS[name].setting, ...keys]));
  const sums = MACHINE_TYPES.map((machine) => [machine, at("sha256", machine)] as const);
  const sha256 = Object.fromEntries(sums.filter(([, sum]) => isChecksum(sum)));
  return isVersion(at("version")) ? { version: at("version"), sha256 } : null;
}

export const isComplete = (pin: Pin | null): boolean => Object.keys(pin?.sha256 ?? {}).length > 0;

/** Returns whether hosts of the stack download the program. */
export function isInUse(settings: SettingTexts, name: ProgramName): boolean {
  const feature = valueAt(settings, PROGRAMS[name].setting.slice(0, 1));
  if (!isRecord(feature) || Object.keys(feature).length === 0 || isTurnedOff(feature)) return false;
  if (name !== "nats") return true;
  return feature["kind"] === "nats" && (isRecord(feature["nats"]) || !settings.has("relayUrl"));
}

export const programsInUse = (settings: SettingTexts): ProgramName[] =>
  PROGRAM_NAMES.filter((name) => isInUse(settings, name));

/**
 * Parses the command's arguments, such as `tailscale` or `tailscale@1.102.2`.
 * @throws UsageError
 */
export function parseRequests(words: readonly string[]): PinRequest[] {
  const requests = new Map<ProgramName, PinRequest>();
  for (const word of words) {
    const [given = "", ...rest] = word.split("@");
    const name = programOf(given.toLowerCase());
    if (name === undefined)
      throw new UsageError(
        `${JSON.stringify(given)} is none of ${PROGRAM_NAMES.join(", ")}`,
        suggestFrom(PROGRAM_NAMES)(given).hint,
      );
    const version = rest.length === 0 ? null : rest.join("@").replace(/^v/, "");
    if (version !== null && !isVersion(version))
      throw new UsageError(`${JSON.stringify(word)}: expected a version of three numbers`);
    if (requests.has(name)) throw new UsageError(`${name} is named twice`);
    requests.set(name, { name, version });
  }
  return [...requests.values()];
}

/** Monitoring needs both of its programs, so one brings the other along unless that is pinned. */
export function withCompanions(
  requests: readonly PinRequest[],
  settings: SettingTexts,
): PinRequest[] {
  const features = requests.map(({ name }) => PROGRAMS[name].setting[0]);
  const added = PROGRAM_NAMES.filter(
    (name) =>
      features.includes(PROGRAMS[name].setting[0]) &&
      !requests.some((request) => request.name === name) &&
      !isComplete(currentPin(settings, name)),
  );
  return [...requests, ...added.map((name) => ({ name, version: null }))];
}

export function unavailable(name: ProgramName, version: string, machine: MachineType): PinError {
  return new PinError(
    `the mirror has no ${version} for ${machine}; add it there, or remove ${settingOf(name)}.sha256.${machine}`,
  );
}

/**
 * Returns the pin to write. It never has a checksum of another version.
 * @throws PinError if a machine type would lose its checksum, or the pinned version has another one now
 */
export function mergePin(name: ProgramName, old: Pin | null, found: Pin, force: boolean): Pin {
  for (const machine of MACHINE_TYPES) {
    const [before, now] = [old?.sha256[machine], found.sha256[machine]];
    if (before === undefined) continue;
    if (old?.version !== found.version && now === undefined)
      throw unavailable(name, found.version, machine);
    if (old?.version === found.version && now !== undefined && now !== before && !force)
      throw new PinError(
        `${found.version} for ${machine} is pinned as ${before}, but published as ${now}; find out why, then use --force`,
      );
  }
  const kept = old?.version === found.version ? old.sha256 : {};
  return { version: found.version, sha256: { ...kept, ...found.sha256 } };
}
