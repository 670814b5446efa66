import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";

let checkout: string;

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "lint-"));
  execFileSync("git", ["init", "--quiet", checkout]);
  copyFileSync(join(projectRoot(), "pyproject.toml"), join(checkout, "pyproject.toml"));
});
afterEach(() => rmSync(checkout, { recursive: true }));

function check(files: Record<string, string>, ...args: string[]) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(checkout, path)), { recursive: true });
    writeFileSync(join(checkout, path), text);
  }
  const tsx = join(projectRoot(), "node_modules", ".bin", "tsx");
  const { status, stdout, stderr } = spawnSync(tsx, [join(__dirname, "run.ts"), ...args], {
    cwd: checkout,
    encoding: "utf8",
  });
  return { status, output: stdout + stderr };
}

describe("the checks for Python and shell", () => {
  it("report new Python files, tests and scripts, but no exempt file", () => {
    const { status, output } = check(
      {
        "payload/agent/paths.py": "import os, sys\n",
        "payload/agent/added.py": "import os\n",
        "test/test_added.py": "x = 'quotes'\n",
        "bin/added": "#!/usr/bin/env bash\nrm $1\n",
      },
      "lint",
    );
    expect(status).toBe(1);
    expect(output).toContain("payload/agent/added.py:1");
    expect(output).toContain('+x = "quotes"');
    expect(output).toMatch(/In bin\/added line 2:[^]*SC2086/);
    expect(output).not.toContain("paths.py");
  });

  it("check the types of each program against its own modules and Python 3.8", () => {
    const { status, output } = check(
      {
        "payload/agent/__init__.py": "",
        "payload/forwarder/__init__.py": "",
        "payload/agent/main.py": "def old(x):\n    return x\nPORT = 1\nWRONG: str = 1\n",
        "payload/forwarder/main.py": 'PORT = "1"\n',
        "payload/forwarder/added.py": [
          "from forwarder import main",
          "port: int = main.PORT",
          "def untyped(x): ...",
          '"ab".removeprefix("a")',
        ].join("\n"),
        "payload/install/added.py": "from agent import main\nport: int = main.old(main.PORT)\n",
        "test/test_added.py": "def untyped(x): ...\n",
      },
      "types",
    );
    expect(status).toBe(1);
    expect(output.match(/^\S+(?= error:)/gm)).toEqual(
      // Each is found once for Linux, and once for macOS.
      [2, 3, 4, 2, 3, 4].map((line) => `payload/forwarder/added.py:${line}:`),
    );
  });

  it("pass after formatting", () => {
    const files = { "test/test_added.py": "import sys, os\nprint( os,sys )\n" };
    expect(check(files, "format", "lint")).toMatchObject({ status: 0 });
  });

  it("reject a file that they do not check", () => {
    expect(check({}, "missing.py")).toEqual({
      status: 2,
      output: "error: missing.py is exempt, or is not a Python file or shell script\n",
    });
  });
});
