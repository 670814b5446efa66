/** Digests a stack's file setting by setting, so that an edit can be named, and a new comment is none. */

import { shortDigest } from "../../host/digest";
import { parseYaml } from "../../shared/pulumiFiles/projectFile";
import { textIfReadable } from "../repair/programDigest";
import { type Inputs } from "../repair/state";

export function settingDigests(file: string): Inputs {
  const text = textIfReadable(file) ?? "";
  try {
    const { config, environment = null } = parseYaml(file, text);
    const values = Object.entries({
      ...(config as object),
      "the list of ESC environments": environment,
    });
    return Object.fromEntries(values.map(([key, value]) => [key, shortDigest(value)]));
  } catch {
    return { "the stack's file": shortDigest(text) };
  }
}
