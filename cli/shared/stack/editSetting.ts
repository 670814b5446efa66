/** Reads and writes one setting in the text of a stack's file. Pure. */

import { isDeepStrictEqual } from "node:util";
import { parseDocument } from "yaml";
import { parseJson } from "../../../components/shared/json";
import { isRecord, normalizeKey } from "../../../components/shared/pulumiFiles/projectFile";
import { withValue } from "../fileEdits/change";
import { setPath } from "../fileEdits/setPath";

export type SettingEdit = readonly [path: readonly string[], value: string | boolean];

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
 * Sets keys within one setting.
 * @returns undefined if anything else in the file would change its meaning
 */
export function writeSetting(
  text: string,
  name: string,
  inside: readonly SettingEdit[],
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

function changesOfJson(json: unknown, inside: readonly SettingEdit[]): SettingEdit[] {
  const edited = inside.reduce<unknown>((all, [path, value]) => withValue(all, path, value), json);
  return isDeepStrictEqual(edited, json) ? [] : [[[], JSON.stringify(edited)]];
}
