/** Writes a pin into the text of a stack's settings file. Pure. */

import { isDeepStrictEqual } from "node:util";
import { parseDocument } from "yaml";
import { MACHINE_TYPES, type ProgramName, PROGRAMS } from "../../components/host/pinnedPrograms";
import { parseJson } from "../../components/shared/json";
import { isRecord, normalizeKey } from "../../components/shared/pulumiFiles/projectFile";
import { withValue } from "../yamlEdit/change";
import { setPath } from "../yamlEdit/setPath";
import { type Pin } from "./pins";
import { PinError } from "./site";

type Change = readonly [path: readonly string[], value: string | boolean];

/** Parses a text and resolves every alias. Returns undefined if the text is no YAML. */
function valuesOf(text: string): unknown {
  const document = parseDocument(text, { merge: true });
  return document.errors.length > 0 ? undefined : JSON.parse(JSON.stringify(document.toJS()));
}

/** Finds a setting in the file itself, under any key that Pulumi takes for it. */
export function ownSetting(text: string, name: string): { key: string; value: unknown } {
  const values = valuesOf(text);
  const config = isRecord(values) && isRecord(values["config"]) ? values["config"] : {};
  const full = `p2p:${name}`;
  const key = Object.keys(config).find((one) => normalizeKey("p2p", one) === full) ?? full;
  return { key, value: config[key] };
}

/**
 * Returns the text with the program's pin.
 * @throws PinError if anything else in the file would change its meaning
 */
export function writePin(text: string, name: ProgramName, { version, sha256 }: Pin): string {
  const [feature, ...below] = PROGRAMS[name].setting;
  const { key, value } = ownSetting(text, feature);
  const edited = writeSetting(text, feature, [
    ...(name === "nats" ? relayChanges(value) : []),
    [[...below, "version"], version],
    ...MACHINE_TYPES.flatMap((machine): Change[] => {
      const sum = sha256[machine];
      return sum === undefined ? [] : [[[...below, "sha256", machine], sum]];
    }),
  ]);
  if (edited !== undefined) return edited;
  const sums = Object.entries(sha256).map(([machine, sum]) => `, sha256.${machine} ${sum}`);
  throw new PinError(
    `${key} cannot be edited safely (an anchor or alias?); set by hand: version ${version}${sums.join("")}`,
  );
}

/**
 * Sets keys within one setting.
 * @returns undefined if anything else in the file would change its meaning
 */
export function writeSetting(
  text: string,
  name: string,
  inside: readonly Change[],
): string | undefined {
  const { key, value } = ownSetting(text, name);
  // `pulumi config set` without `--path` stores a mapping as a JSON string, which has to keep its other keys.
  const json = typeof value === "string" ? parseJson(value) : undefined;
  let edited = text;
  for (const [path, wanted] of isRecord(json) ? changesOfJson(json, inside) : inside) {
    const full = ["config", key, ...path];
    const [old, expected] = [valuesOf(edited), withValue(valuesOf(edited), full, wanted)];
    if (isDeepStrictEqual(old, expected)) continue;
    edited = setPath(edited, full, wanted);
    if (!isDeepStrictEqual(valuesOf(edited), expected)) return undefined;
  }
  return edited;
}

function changesOfJson(json: unknown, inside: readonly Change[]): Change[] {
  const edited = inside.reduce<unknown>((all, [path, value]) => withValue(all, path, value), json);
  return isDeepStrictEqual(edited, json) ? [] : [[[], JSON.stringify(edited)]];
}

/** `p2p:relay` may be `open`, `on` or `off`, which the mapping in its place has to say too. */
function relayChanges(value: unknown): Change[] {
  if (value === undefined || value === null) return [[["kind"], "nats"]];
  if (value === "open") return [[["open"], true]];
  return ["off", "false", false].includes(value as string) ? [[["enabled"], false]] : [];
}
