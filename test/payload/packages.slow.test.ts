import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { copierProgram } from "../../components/features/copies/part";
import { sshProgram } from "../../components/features/copies/transfers/part";
import { watchdogProgram } from "../../components/features/machine/watchdog/part";
import { exporterProgram } from "../../components/features/monitoring/exporter";
import { forwarderProgram } from "../../components/features/paths/forwarder";
import { starterProgram } from "../../components/fleet/leader/part";
import { importedNames, packPython } from "../../components/host/packPython";
import { runnerProgram } from "../../components/host/renderTeamServices";
import { listPythonFiles, readSource } from "../../components/host/sources";
import { importableModules } from "./modules";
import { declarePythonTests } from "./unittest";

const PAYLOAD = join(__dirname, "../../payload");

function python(args: readonly string[], cwd: string) {
  const { status, stdout, stderr } = spawnSync("python3", args, { cwd, encoding: "utf8" });
  return { status, stdout, stderr };
}

describe("the packer", () => {
  it("reads every form of import", () => {
    const source = [
      "import os, a.b as c  # d, e",
      "from f.g import (",
      "    h,  # i",
      "    j as k,",
      ")",
      "def run():",
      "    from l import m",
      "# import n",
    ].join("\n");
    expect(importedNames(source)).toEqual(["os", "a.b", "f.g.h", "f.g.j", "l.m"]);
  });

  it("finds every import that Python's parser finds", () => {
    const script = `import ast, json, sys
def names(path):
    for node in ast.walk(ast.parse(open(path, "rb").read())):
        if isinstance(node, ast.Import):
            yield from (one.name for one in node.names)
        if isinstance(node, ast.ImportFrom):
            assert not node.level, path + " has a relative import"
            yield from (node.module + "." + one.name for one in node.names)
print(json.dumps([list(names(path)) for path in sys.argv[1:]]))`;
    const paths = importableModules().map((name) => `${name.replaceAll(".", "/")}.py`);
    const { stdout, stderr } = python(["-Bc", script, ...paths], PAYLOAD);
    expect(stderr).toBe("");
    const parsed = JSON.parse(stdout) as string[][];
    const missed = paths.flatMap((path, index) => {
      const found = importedNames(readSource(`payload/${path}`));
      return (parsed[index] ?? []).filter((name) => !found.includes(name));
    });
    expect(missed).toEqual([]);
  });

  it("takes only what the entry needs", () => {
    expect(packPython("forwarder.leader.leader_start").map(([path]) => path)).toEqual([
      "forwarder/__init__.py",
      "forwarder/atomic.py",
      "forwarder/leader/__init__.py",
      "forwarder/leader/leader_record.py",
      "forwarder/leader/leader_start.py",
      "forwarder/leader/tenure.py",
      "import_hook.py",
    ]);
  });

  it("refuses an entry that does not exist", () => {
    expect(() => packPython("forwarder.none")).toThrow("payload/ has no module forwarder.none");
  });
});

describe("a packed program", () => {
  let folder: string;
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "packed-"))));
  afterEach(() => rmSync(folder, { recursive: true }));

  it.each([
    ["copier", copierProgram],
    ["exporter", exporterProgram],
    ["forwarder", forwarderProgram],
    ["leader's starter", starterProgram],
    ["runner", runnerProgram],
    ["ssh", sshProgram],
    ["watchdog", watchdogProgram],
  ])("loads the %s, also beside packages of the same names", (_, program) => {
    for (const path of listPythonFiles("payload").filter((one) => one.endsWith("/__init__.py"))) {
      mkdirSync(join(folder, dirname(path)), { recursive: true });
      writeFileSync(join(folder, path), "raise SystemExit('not the packed one')");
    }
    writeFileSync(join(folder, "program.py"), program().replace(/^main\(.*/m, "print('loaded')"));
    const expected = { status: 0, stdout: "loaded\n", stderr: "" };
    expect(python(["-B", "program.py"], folder)).toEqual(expected);
  });
});

describe("the packages below payload/", () => {
  it("load each module as the first", () => {
    const script = `import importlib, sys
tops = {name.partition(".")[0] for name in sys.argv[1:]}
for name in sys.argv[1:]:
    for loaded in [one for one in sys.modules if one.partition(".")[0] in tops]:
        del sys.modules[loaded]
    importlib.import_module(name)`;
    const cache = mkdtempSync(join(tmpdir(), "bytecode-"));
    // With -E, the compiled files are written even if PYTHONDONTWRITEBYTECODE is set.
    const args = ["-E", "-X", `pycache_prefix=${cache}`, "-c", script, ...importableModules()];
    const done = python(args, PAYLOAD);
    rmSync(cache, { recursive: true });
    expect(done).toEqual({ status: 0, stdout: "", stderr: "" });
  });

  it("leave the phases that change a host, and their libraries, out of a probe", () => {
    // A probe also loads the second module when the stack has a new commit.
    const script = "import sys, agent.main, agent.source.obstacles; print(*sys.modules)";
    const loaded = python(["-SBc", script], PAYLOAD).stdout.trim().split(" ");
    expect(loaded).toContain("agent.facts.facts");
    const slow = [
      "agent.phases.prepare",
      "agent.switch.switching",
      "glob",
      "shutil",
      "subprocess",
      "typing",
    ];
    expect(loaded.filter((name) => slow.includes(name))).toEqual([]);
  });

  it("keep the text of every module that a probe or a release reads beside its code", () => {
    const script = `import sys
from importlib.machinery import SourceFileLoader as Loader
asked, read = set(), Loader.get_source
Loader.get_source = lambda self, name: asked.add(name.split(".")[-1] + ".py") or read(self, name)
import agent.main, agent.phases.prepare, agent.phases.activate
from agent.guards import guards
from agent.system.stage import READ_AS_TEXT
for guard in guards.ALL: guard.source()
print(len(asked) > 0, *asked.difference(READ_AS_TEXT))`;
    expect(python(["-Bc", script], PAYLOAD)).toEqual({ status: 0, stdout: "True\n", stderr: "" });
  });
});

describe("the watchdog's modules", () => declarePythonTests("watchdog"));
