/** Runs the Python code of hosts on 3.8, the oldest version that they may have, and on the newest. */

import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { listPythonFiles } from "../../components/host/sources";
import { projectRoot } from "../../components/shared/projectRoot";
import { itUnless } from "../skip";
import { importableModules } from "./modules";
import { fromCondaForge } from "./otherPrograms";
import { findPython38 } from "./python38";

const newest = fromCondaForge("python", "3");
const PYTHONWARNINGS =
  "error::DeprecationWarning,error::PendingDeprecationWarning,error::SyntaxWarning";

/** Folders below `top` with a file whose name matches. */
function foldersWith(top: string, pattern: RegExp): string[] {
  const files = readdirSync(join(projectRoot(), top), { recursive: true, encoding: "utf8" });
  return [
    ...new Set(files.filter((file) => pattern.test(file)).map((file) => join(top, dirname(file)))),
  ];
}

/**
 * Returns a folder's tests, with one list for each process. A slow file gets its own, because it may fork, which is
 * unsafe once another test has left a thread behind.
 */
function testsIn(folder: string): string[][] {
  const files = readdirSync(join(projectRoot(), folder)).filter((name) =>
    /^test_\w+\.py$/.test(name),
  );
  const byProcess = Map.groupBy(files, (name) => name.endsWith("_slow.py") && name);
  // The three simulated months run the same code, and month.slow.test.ts has them all. So one is enough here.
  return [...byProcess.values()].map((names) =>
    names.map((name) =>
      name.replace("test_month_slow.py", "test_month_slow.Month.test_at_80_percent"),
    ),
  );
}

function run(python: string | null, folder: string, args: readonly string[]) {
  const PATH = [dirname(python ?? ""), process.env["PATH"]].join(delimiter);
  return spawnSync(python ?? "", ["-B", ...args], {
    cwd: join(projectRoot(), folder),
    env: { ...process.env, PATH, PYTHONWARNINGS },
    encoding: "utf8",
  });
}

describe.each([
  ["Python 3.8", findPython38(), "no python3.8, pyenv or micromamba provides it"],
  [
    "the newest Python of conda-forge",
    newest && join(newest, "bin", "python3"),
    "needs micromamba",
  ],
])("%s, with deprecations as errors", (_, python, reason) => {
  const it = itUnless(!python && reason);

  // The tests start the hosts' programs many times with -B, which reads compiled files but writes none.
  beforeAll(() => {
    if (python)
      run(python, ".", ["-m", "compileall", "-q", "--invalidation-mode=checked-hash", "payload"]);
  });

  it.each(foldersWith("test/payload", /^\w+\/test_\w+\.py$/))(
    "passes the tests in %s",
    (folder) => {
      for (const tests of testsIn(folder)) {
        const { status, stderr } = run(python, folder, ["-m", "unittest", ...tests]);
        expect(stderr).toMatch(/\nOK( \(skipped=\d+\))?\n$/);
        expect(status).toBe(0);
      }
    },
  );

  it("loads every module of the packages", () => {
    const { status, stderr } = run(python, "payload", [
      "-c",
      `import ${importableModules().join(", ")}`,
    ]);
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });

  // Scripts cannot be imported: they would act on this machine.
  it("compiles every file, including the scripts", () => {
    const script = [
      "import pathlib",
      "paths = list(pathlib.Path().rglob('*.py'))",
      "print(len([compile(path.read_bytes(), str(path), 'exec') for path in paths]))",
    ].join("\n");
    const { stdout, stderr } = run(python, "payload", ["-c", script]);
    expect(stderr).toBe("");
    expect(Number(stdout)).toBe(listPythonFiles("payload").length);
  });
});
