/** Digests a stack's file setting by setting, so that an edit can be named, and a new comment is none. */

import { parse } from "yaml";
import { shortDigest } from "../../host/digest";
import { textIfReadable } from "../repair/programDigest";
import { type Inputs } from "../repair/state";

export function settingDigests(file: string): Inputs {
  const text = textIfReadable(file) ?? "";
  try {
    const content: unknown = parse(text, { logLevel: "error" });
    const { config, environment = null } = Object(content) as Record<string, object | undefined>;
    const values = Object.entries({ ...config, "the list of ESC environments": environment });
    return Object.fromEntries(values.map(([key, value]) => [key, shortDigest(value)]));
  } catch {
    return { "the stack's file": shortDigest(text) };
  }
}
