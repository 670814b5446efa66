/** The commands, settings and outputs that a release called public. */

import { join } from "node:path";
import { FIXTURES } from "./releases";

export interface Surface {
  /** Command with its arguments → flags of its options. */
  readonly commands: Readonly<Record<string, readonly string[]>>;
  /** Setting → type. */
  readonly settings: Readonly<Record<string, string>>;
  readonly outputs: readonly string[];
}

export const surfaceFile = (version: string): string => join(FIXTURES, version, "public.json");

/** @param page the text of docs/reference/public.md */
export function surfaceIn(page: string): Surface {
  const found = (heading: string, pattern: RegExp) => {
    const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? "";
    const lines = [...section.matchAll(pattern)].map(
      ([, name = "", rest = ""]) => [name, rest] as const,
    );
    if (lines.length === 0)
      throw new Error(`docs/reference/public.md lists nothing under "${heading}"`);
    return lines;
  };
  const row = /^\| `(\w+)` +\| (.*?) *\|$/gm;
  const flags = (text: string) => [...text.matchAll(/`(.+?)`/g)].map(([, one = ""]) => one);
  return {
    commands: Object.fromEntries(
      found("Commands", /^- `(.+?)`(.*)$/gm).map(([name, rest]) => [name, flags(rest)]),
    ),
    settings: Object.fromEntries(found("Settings", row)),
    outputs: found("Outputs", row).map(([name]) => name),
  };
}
