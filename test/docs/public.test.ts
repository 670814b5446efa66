/** The public interface of November 2026 is still supported. Add new commands and settings to the list at their release. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { publicSurface } from "../../docs/generator/publicSurface";
import { readSettings } from "../../components/fleet/settings/fleetSettings";

const before = JSON.parse(
  readFileSync(join(__dirname, "fixtures", "public-2026-11.json"), "utf8"),
) as {
  /** Command with its arguments → flags of its options. */
  readonly commands: Readonly<Record<string, readonly string[]>>;
  readonly settings: Readonly<Record<string, string>>;
  readonly outputs: readonly string[];
};
const now = publicSurface(join(__dirname, "..", ".."));

/** `-s, --stack <name>` as `-s <>` and `--stack <>`: each flag, and whether it takes a value. */
function spellings(flags: string): string[] {
  const value = /<.*>$/.test(flags) ? " <>" : /\[.*\]$/.test(flags) ? " []" : "";
  return [...flags.matchAll(/(?:^|\s)(--?[\w-]+)/g)].map(([, flag]) => `${flag}${value}`);
}

describe("D the public interface", () => {
  it.each(Object.entries(before.commands))(
    "%s accepts everything it did in the release",
    (command, flags) => {
      const found = now.commands.find(
        ({ name, usage }) => [name, usage].filter(Boolean).join(" ") === command,
      );
      expect(found?.options.flatMap((option) => spellings(option.flags))).toEqual(
        expect.arrayContaining(flags.flatMap(spellings)),
      );
    },
  );

  it("has every setting and every output", () => {
    expect(Object.keys(now.settings)).toEqual(expect.arrayContaining(Object.keys(before.settings)));
    expect(Object.keys(now.outputs)).toEqual(expect.arrayContaining([...before.outputs]));
    const names = Object.keys(before.settings);
    const { mistakes } = readSettings({ names, get: () => undefined });
    expect(mistakes).toEqual([]);
  });
});
