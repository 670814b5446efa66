/** Generated valid and invalid YAML, for comparing two parsers. */

import * as fc from "fast-check";
import { edit, inventory, textOf } from "./arbitrary";

/** Parts of numbers, dates and words that YAML 1.1 interprets in a special way. */
const PIECES =
  `0 1 9 7 00 0x 0b 0o : 30 59 60 . _ - + e E e+3 inf nan 2025 -01 -05 -13 -30 T t Z +25:00 +02:00
  12:00:00 24:00:00 -02-29 2024 0000 1900 yes No true on y n Null ~ = << a ff`.split(/\s+/);

/** One plain scalar. */
export const plainWord = fc
  .array(fc.constantFrom(...PIECES), { minLength: 1, maxLength: 5 })
  .map((pieces) => pieces.join(""))
  // These are not a single scalar: a key, a list's dash, a question mark.
  .filter((word) => !/:$|^[-?]$/.test(word));

const VALUES = [
  ..."a why? :x ?x -x a:b a#b 010 1.10 no 12:30 2025-01-05 2025-13-01 50% (x) $(x) ~ = << | > é 😀".split(
    " ",
  ),
  ..."'q' \"d\" [1,2] {a,b} *n &n &m.x %x @a `a` 'a a] !!str !secret http://a.b/c?d=e".split(" "),
  "",
  "x y",
  "a: b",
  "a #b",
  "# c",
  "&m v",
  "{b: why?}",
  "[a: b, c]",
  "'a' b",
  "a\tb",
  "a\t# c",
  "!!str 1",
  "!!int x",
  "> x",
  "[[a], {b: c}]",
  "[a",
  '"a\\b"',
  "x:",
  "a & b",
  "a * b",
];
const KEYS = ["a", "b", "c", "'e'", "'f g'", "1", "010", "no", "h i", "<<", "k.l", "é", '"d"'];

type Node = string | readonly (readonly [string | null, Node])[];

const { node } = fc.letrec<{ node: Node }>((tie) => ({
  node: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(...VALUES),
    fc.uniqueArray(fc.tuple(fc.constantFrom<string | null>(...KEYS), tie("node")), {
      selector: ([key]) => key,
      minLength: 1,
      maxLength: 3,
    }),
    fc.array(fc.tuple(fc.constant(null), tie("node")), { minLength: 1, maxLength: 3 }),
  ),
}));

/** Block style; a pair without a key is a list item. */
function write(value: Node, indent: number): string {
  if (typeof value === "string") return ` ${value}\n`;
  const start = " ".repeat(indent);
  const lines = value.map(
    ([key, item]) => `${start}${key === null ? "-" : `${key}:`}${write(item, indent + 2)}`,
  );
  return `\n${lines.join("")}`;
}

const tree = node.map((value) => `d: &n {z: 1}\nhosts:${write(value, 2)}`);

const LINES = [
  "a: b",
  "b : c",
  "- x",
  "- - x",
  "- a: 1\n  b: 2",
  "? k",
  "a:",
  ": x",
  "{a}",
  "[a,]",
  "[,]",
  "{a:b}",
  '{"a":b}',
  "{a: b}: c",
  "[a]: b",
  "k: &n v",
  "k: *n",
  "<<: *n",
  "<<: 1",
  "---",
  "...",
  "%YAML 1.1\n---",
  "k: |\n   t\n  u",
  "k: >-\n\n  t",
  "x: a b\n   c",
  "# c",
  " # c",
  "\t",
];
const lines = fc
  .array(fc.tuple(fc.constantFrom(0, 0, 0, 1, 2, 4), fc.constantFrom(...LINES)), {
    minLength: 1,
    maxLength: 5,
  })
  .map((all) => all.map(([indent, line]) => `${" ".repeat(indent)}${line}\n`).join(""));

const slipped = fc
  .tuple(inventory.map(textOf), edit)
  .map(([text, change]) => change(text).replace(/\p{Cs}/gu, "?"));

export const yamlText = fc.oneof(
  { weight: 5, arbitrary: tree },
  { weight: 4, arbitrary: lines },
  { weight: 1, arbitrary: slipped },
);
