/** Compares the inventory parser with PyYAML, which the daemon uses, on thousands of generated texts. */

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import * as fc from "fast-check";
import { parseInventory } from "../../hosts/document";
import { loadInventory } from "../../hosts/inventory";
import { readPlainWord } from "../../hosts/plainWord";
import { toYaml, yamlScalar } from "../../hosts/yamlText";
import { ensurePython } from "../lab/daemon/venv";
import { describeUnless, itUnless } from "../skip";
import { RUN } from "./support/arbitrary";
import { anyText } from "./support/userTexts";
import { plainWord, yamlText } from "./support/yamlTexts";

type Scalar = readonly [kind: string, text: string];
type Value = Scalar | { readonly map: [Value, Value][] } | { readonly list: Value[] };
interface Answer {
  readonly value?: Value;
  readonly error?: string;
}

function findPython(): string | null {
  try {
    return ensurePython();
  } catch {
    return null;
  }
}
const python = findPython();
const { seed } = RUN;

function askDaemon(texts: readonly string[]): Answer[] {
  const { stdout, stderr } = spawnSync(
    python ?? "",
    [join(__dirname, "support", "daemonYaml.py")],
    {
      input: JSON.stringify(texts),
      encoding: "utf8",
      maxBuffer: 1 << 30,
    },
  );
  if (stdout === "") throw new Error(stderr);
  return JSON.parse(stdout) as Answer[];
}

const isScalar = (value: Value): value is Scalar => Array.isArray(value);

/** Whether our value, with scalars as written in the file, equals the daemon's. */
function isSame(theirs: Value, ours: unknown): boolean {
  if (isScalar(theirs)) {
    const [kind, text] = theirs;
    if (kind === "null") return ours === null;
    if (typeof ours !== "string") return false;
    return kind === "text" ? ours === text : readPlainWord(ours).kind === kind;
  }
  if ("list" in theirs)
    return (
      Array.isArray(ours) &&
      ours.length === theirs.list.length &&
      theirs.list.every((item, index) => isSame(item, ours[index]))
    );
  if (ours === null || typeof ours !== "object" || Array.isArray(ours)) return false;
  const entries = Object.entries(ours);
  return theirs.map.every(([key, value]) =>
    entries.some(([name, item]) => isSameKey(key, name) && isSame(value, item)),
  );
}

function isSameKey(theirs: Value, ours: string): boolean {
  if (!isScalar(theirs)) return false;
  const [kind, text] = theirs;
  return kind === "text" ? text === ours : readPlainWord(ours).text === text;
}

/** The difference to the daemon's result; undefined if there is none, or if an error finding explains it. */
function faultOf(text: string, { value, error }: Answer): string | undefined {
  const hasError = loadInventory(text, "x").findings.some(({ severity }) => severity === "error");
  if (error !== undefined) return hasError ? undefined : `${error}, and there is no finding`;
  const { document } = parseInventory(text);
  if (value === undefined || !document) return undefined;
  return isSame(value, document.root) ? undefined : "another value";
}

const noPyYaml = python === null && "PyYAML cannot be installed";
describeUnless(noPyYaml)("the daemon's reader", () => {
  it("reads a word without quotes like the daemon", async () => {
    const words = [...new Set(await fc.sample(plainWord, { seed, numRuns: 8000 }))];
    const answers = askDaemon(words.map((word) => `- ${word}`));
    const wrong = words.flatMap((word, index) => {
      const { value } = answers[index] ?? {};
      const [item] = value && "list" in value ? value.list : [];
      const [kind, text] = item && isScalar(item) ? item : ["unreadable", ""];
      const own = readPlainWord(word);
      const isEqual =
        kind !== own.kind
          ? false
          : kind === "number"
            ? Number(text.replace("inf", "Infinity")) ===
                Number(own.text.replace("inf", "Infinity")) || text === own.text
            : kind === "date" || kind === "unreadable" || text === own.text;
      return isEqual ? [] : [{ word, theirs: [kind, text], own }];
    });
    expect({ seed, wrong }).toEqual({ seed, wrong: [] });
  });

  it("reads the same file as the daemon, or reports that the daemon cannot", async () => {
    const texts = [...new Set(await fc.sample(yamlText, { seed, numRuns: 6000 }))];
    const answers = askDaemon(texts);
    const wrong = texts.flatMap((text, index) => {
      const fault = faultOf(text, answers[index] ?? {});
      return fault === undefined ? [] : [{ text, fault }];
    });
    const shortest = wrong.sort((a, b) => a.text.length - b.text.length).slice(0, 8);
    expect({ seed, count: wrong.length, shortest }).toEqual({ seed, count: 0, shortest: [] });
    // Ensures that enough texts were compared.
    expect(answers.filter(({ value }) => value !== undefined).length).toBeGreaterThan(1000);
  });

  it("accepts every word that a hint puts in quotes", async () => {
    const words = await fc.sample(plainWord, { seed, numRuns: 500 });
    const answers = askDaemon(words.map((word) => `- "${word}"`));
    expect(answers.map(({ value }) => value)).toEqual(
      words.map((word) => ({ list: [["text", word]] })),
    );
  });
});

itUnless(noPyYaml)("PyYAML reads every text that we write as that text", async () => {
  const cases = (await fc.sample(anyText, { seed, numRuns: 1000 })).flatMap((text) => {
    const [value, scalar] = [{ [text]: [text] }, yamlScalar(text)];
    const documents = [
      toYaml(value),
      toYaml(value, { collectionStyle: "flow" }),
      ` ${scalar}: [${scalar}]`,
    ];
    return documents.map((document) => ({ text, document }));
  });
  const answers = askDaemon(cases.map(({ document }) => document));
  cases.forEach(({ text, document }, index) => {
    const value = { map: [[["text", text], { list: [["text", text]] }]] };
    expect([document, answers[index]]).toEqual([document, { value }]);
  });
});
