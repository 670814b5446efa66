/** Writes the settings with which old and new daemons train together. */

import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { parseYaml } from "../../components/shared/pulumiFiles/projectFile";
import { withValue } from "../shared/fileEdits/change";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { setPath } from "../shared/fileEdits/setPath";
import { UsageError } from "../shared/terminal/usageError";
import { hasSetting } from "./clone";

const SETTINGS = [
  { path: ["p2p:takeover"], value: true, why: "our service replaces the old managers" },
  { path: ["p2p:inventoryCopy"], value: "whole", why: "daemons copy models with their own logins" },
  { path: ["p2p:paths", "enabled"], value: false, why: "daemons dial each other as before" },
] as const;
/** A stack without forwarders has no preset by default. A value that the team has set stays. */
const PRESET = {
  path: ["p2p:ringrift", "loop"],
  value: false,
  why: "long trainings need RingRift's variables, and your own loop goes on",
} as const;
const FORWARDERS_GO =
  "warning: if hosts of this stack have forwarders already, the next up removes them. In that case undo this edit, and set only p2p:takeover.";

/**
 * Edits the stack's file in place, and returns a line about each setting.
 * @throws UsageError if the edit would change anything else
 */
export function writeTakeoverSettings(file: string): string[] {
  const before = readFileSync(file, "utf8");
  let text = before;
  let expected: unknown = parseYaml(file, before);
  const settings = hasSetting(before, "ringrift") ? SETTINGS : [...SETTINGS, PRESET];
  for (const { path, value } of settings) {
    text = setPath(text, ["config", ...path], value);
    expected = withValue(expected, ["config", ...path], value);
  }
  const lines = settings.map(({ path, value, why }) => `${path.join(".")} is ${value}: ${why}.`);
  if (!isDeepStrictEqual(parseYaml(file, text), expected))
    throw new UsageError(
      `${file} cannot be edited safely`,
      `set these by hand: ${lines.join(" ")}`,
    );
  if (text !== before) replaceFile(file, before, text);
  const hadForwarders = text !== before && /^\s*p2p:(identity|fleet)Secret:/m.test(before);
  return hadForwarders ? [...lines, FORWARDERS_GO] : lines;
}
