/** Compares the values that exist in both Python and TypeScript, and finds comments that mark one which is not compared. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { filesIn, pathsInComments, read, ROOT } from "../docs/pages";
import { COMPARED_ELSEWHERE, SHARED, SHARED_TEXTS } from "./sharedValues";

const EVALUATE = `
import importlib, json, sys
# The modules of the installer import each other without the name of their folder.
import install
sys.path.append("install")
print(json.dumps({
    module: {one: eval(one, vars(importlib.import_module(module))) for one in expressions}
    for module, expressions in json.load(sys.stdin).items()
}))`;

it("has the same values in Python as in TypeScript", () => {
  const options = { cwd: join(ROOT, "payload"), input: JSON.stringify(SHARED) };
  expect(JSON.parse(execFileSync("python3", ["-Bc", EVALUATE], options).toString())).toEqual(
    SHARED,
  );
});

const fileOf = (module: string) => `payload/${module.replaceAll(".", "/")}.py`;
const moduleOf = (file: string) => file.replace(/^payload\/|\.py$/g, "").replaceAll("/", ".");

it.each(Object.entries(SHARED_TEXTS))("%s has the text %s", (module, text) => {
  expect(read(fileOf(module))).toContain(`"${text}"`);
});

it.each(Object.entries(COMPARED_ELSEWHERE))("%s is run by %s", (module, test) => {
  expect(read(test)).toContain(module.split(".").at(-1));
});

/** Matches a comment, and the name of the constant that follows it. */
const COMMENT =
  /(\/\*\*[^]*?\*\/|"""[^]*?"""|(?:^ *(?:\/\/|#) .*\n)+)(?:\s*^(?:export const |const )?([A-Z][A-Z_]+)\b)?/gm;
const SAYS_EQUAL =
  /\b(the same|in sync|as in|like|exact|equals?|mirrors|must match|recognizes th)/i;

/** Returns the comments of a source that say that the other language has the same, and that nothing here compares. */
function uncompared(file: string, source: string): string[] {
  const isPython = file.endsWith(".py");
  return [...source.matchAll(COMMENT)].flatMap(([, comment = "", constant]) => {
    const named = SAYS_EQUAL.test(comment) ? pathsInComments(comment) : [];
    const others = named.filter((path) =>
      (isPython ? /^(components|hosts|cli)\/(?!.*\.md$)|\.ts$/ : /^payload\/.*\.py$/).test(path),
    );
    const isCompared = (module: string): boolean => {
      if (!constant || comment.startsWith('"""'))
        return [SHARED, SHARED_TEXTS, COMPARED_ELSEWHERE].some((table) => module in table);
      const table = isPython ? Object.keys(SHARED[module] ?? {}).join() : TABLE;
      return (
        (module in SHARED || module in SHARED_TEXTS) && new RegExp(`\\b${constant}\\b`).test(table)
      );
    };
    return others
      .filter((other) => !isCompared(moduleOf(isPython ? file : other)))
      .map((other) => `${file}: ${constant ?? "a comment"} has to agree with ${other}`);
  });
}

const TABLE = read("test/payload/sharedValues.ts");

describe("a comment that the other language has the same", () => {
  it.each([
    ["payload/agent/paths.py", "# Keep this in sync\n# with hosts/logins.ts.\nNEW_VALUE = 1"],
    ["payload/agent/state.py", 'def f():\n    """As in hosts/logins.ts."""'],
    ["hosts/logins.ts", "/** payload/agent/paths.py has the same. */\nconst NEW_VALUE = 1;"],
  ])("is found in %s", (file, source) => {
    expect(uncompared(file, source)).toHaveLength(1);
  });

  it("has its comparison in sharedValues.ts", () => {
    const sources = ["cli", "components", "hosts", "payload"].flatMap((folder) =>
      [".ts", ".py"].flatMap((ending) => filesIn(folder, ending)),
    );
    expect(sources.flatMap((file) => uncompared(file, read(file)))).toEqual([]);
  });
});
