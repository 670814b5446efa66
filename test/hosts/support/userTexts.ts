/** Generates names, values and errors from pieces that some medium takes for markup, a number or a command. */

import * as fc from "fast-check";

const VISIBLE = [
  ..."!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~ ",
  "a",
  "no",
  "y",
  "null",
  "4090_1",
  "0o17",
  "1e3",
  "1:30",
  "2026-01-02",
  "<<",
  "---",
  "  ",
  "__init__",
  "data/*/games_*.db",
  "**",
  "~~",
  "||",
  "```",
  "1. ",
  "- ",
  "# ",
  "> ",
  ": ",
  "<b>",
  "&amp;",
  "[a](b)",
  "https://example.org/a_b_c",
  "@everyone",
  "<@123>",
  ":smile:",
  "错误：显存不足",
  "größer",
  "e\u0301",
  "🔥",
  "👩‍💻",
  "/data/training/exports/samples.npz",
];
const INVISIBLE = [..."\n\n\r\t\0\u001b\u007f\u0085\u009b\u00a0\u2028\ufeff\uffff", "\n ", " \n"];

const joined = (pieces: readonly string[]): fc.Arbitrary<string> =>
  fc.oneof(
    ...[2, 24].map((maxLength) =>
      fc.string({ unit: fc.constantFrom(...pieces), maxLength, size: "max" }),
    ),
  );

export const visibleText = joined(VISIBLE);
export const anyText = fc.oneof(visibleText, joined([...VISIBLE, ...INVISIBLE]));
