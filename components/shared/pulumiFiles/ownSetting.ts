/** Reads one setting from the text of a stack's own file, without what ESC or the project adds. Pure. */

import { parseDocument } from "yaml";
import { parseJson } from "../json";
import { isRecord, normalizeKey } from "./projectFile";

/** Parses a text and resolves every alias. Returns undefined if the text is no YAML. */
export function valuesOf(text: string): unknown {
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

/** Returns the commit of `p2p:source`, if the file itself has it as plain text. */
export function ownPin(text: string): string | undefined {
  const { value } = ownSetting(text, "source");
  const source = typeof value === "string" ? parseJson(value) : value;
  const commit = isRecord(source) ? source["commit"] : undefined;
  return typeof commit === "string" ? commit : undefined;
}
