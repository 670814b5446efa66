/** Reads and writes one setting in the text of a stack's file. Pure. */

import { isDeepStrictEqual } from "node:util";
import { parseJson } from "../../../components/shared/json";
import { ownSetting, valuesOf } from "../../../components/shared/pulumiFiles/ownSetting";
import { isRecord } from "../../../components/shared/pulumiFiles/projectFile";
import { withValue } from "../fileEdits/change";
import { setPath } from "../fileEdits/setPath";

export type SettingEdit = readonly [path: readonly string[], value: string | boolean];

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
