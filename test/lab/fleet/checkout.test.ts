import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { labOptions, mismatch } from "../../../cli/lab/upOptions";
import {
  describeLeftOut,
  findAiService,
  readCheckout,
  stageCheckout,
} from "../../../lab/fleet/checkout";
import { stackConfig } from "../../../lab/fleet/program";
import { readPython } from "../../../lab/fleet/python";
import { parseRequirements, withDaemonPackages } from "../../../lab/fleet/requirements";

let root: string;
let service: string;

function write(path: string, content = "", mib?: number): string {
  const file = join(service, path);
  fs.mkdirSync(dirname(file), { recursive: true });
  fs.writeFileSync(file, content);
  if (mib !== undefined) fs.truncateSync(file, mib * 1024 * 1024);
  return file;
}

beforeEach(() => {
  root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "checkout-")));
  service = join(root, "ai-service");
  write("scripts/p2p_orchestrator.py");
});
afterEach(() => fs.rmSync(root, { recursive: true }));

describe("a team's checkout", () => {
  it("is an ai-service folder or a repository root", () => {
    expect([root, service].map(findAiService)).toEqual([service, service]);
    expect(() => findAiService(join(root, "none"))).toThrow("none is not a folder");
    expect(() => findAiService(join(service, "scripts"))).toThrow(
      "has neither scripts/p2p_orchestrator.py nor ai-service/scripts/p2p_orchestrator.py",
    );
  });

  it("is copied without data, secrets, inventories and environments", () => {
    const source = [
      "app/data/a.py",
      "app/models/b.py",
      "app/secrets/__init__.py",
      "app/secrets.py",
    ];
    const others = [".git/HEAD", "app/__pycache__/a.pyc", "data/games.db", "env/pyvenv.cfg"];
    for (const path of [...source, ...others, "config/distributed_hosts.yaml.bak"]) write(path);
    write(".env.local", "PASSWORD=planted");
    write("config/tls.pem");
    write("app/weights.bin", "", 11);
    fs.symlinkSync("secrets.py", join(service, "app/alias.py"));
    fs.symlinkSync("../..", join(service, "app/outside"));

    const checkout = readCheckout(root);
    const copy = join(root, "copy");
    stageCheckout(checkout, copy);

    const files = fs
      .readdirSync(copy, { recursive: true, encoding: "utf8" })
      .filter((path) => !fs.statSync(join(copy, path)).isDirectory());
    expect(files.sort()).toEqual(
      [
        ".env.local",
        "app/alias.py",
        ...source,
        "scripts/p2p_orchestrator.py",
        "sitecustomize.py",
      ].sort(),
    );
    expect(fs.readFileSync(join(copy, ".env.local"), "utf8")).toBe(
      "RINGRIFT_P2P_MIN_MEMORY_GB=1\n",
    );
    expect(describeLeftOut(checkout).sort()).toEqual([
      "left out data: data",
      "left out files over 10 MiB: app/weights.bin",
      "left out inventories: config/distributed_hosts.yaml.bak",
      "left out links to other folders: app/outside",
      "left out secrets: .env.local, config/tls.pem",
      "left out virtual environments: env",
    ]);
  });

  it("hides the machine's load from the daemon, and keeps the team's own start-up code", () => {
    write("sitecustomize.py", "print('own')");
    const copy = join(root, "copy");
    stageCheckout(readCheckout(root), copy);
    const ask = ["-Bc", "import os; print(os.getloadavg.__name__, os.getloadavg())"];
    const env = { ...process.env, PYTHONPATH: copy };
    expect(execFileSync("python3", ask, { env, encoding: "utf8" })).toBe(
      "own\n<lambda> (0.0, 0.0, 0.0)\n",
    );
  });

  it("is refused if the rest would fill the machine's memory", () => {
    for (let index = 0; index < 60; index++) write(`results/${index}.bin`, "", 9);
    expect(() => readCheckout(root)).toThrow("has 540 MiB to copy, most of it in results");
  });
});

describe("a team's requirements", () => {
  it("keep versions, extras and markers, and get the daemon's packages unless listed", () => {
    const text = `# tools\r\nNumPy==2.2.6 \\\n  --hash=sha256:00\n\nuvicorn[standard]>=0.3 # web\nlz4; python_version < "4"\n`;
    expect(withDaemonPackages(parseRequirements(text, "r.txt"))).toEqual([
      "NumPy==2.2.6",
      "uvicorn[standard]>=0.3",
      'lz4; python_version < "4"',
      "pysyncobj",
      "paramiko",
    ]);
  });

  it.each(["-r more.txt", "./local", "a @ https://example.com/a.whl", "two words"])(
    "must not have %s",
    (line) =>
      expect(() => parseRequirements(`lz4\n${line}`, "r.txt")).toThrow(
        "r.txt:2: expected a package",
      ),
  );

  it("are a list in the stack's settings", () => {
    expect(stackConfig("config:\n  a: b\n", "x", { "p2p:requirements": ["lz4"] })).toContain(
      "p2p:requirements:\n    - lz4\n",
    );
  });
});

describe("a Python environment for all hosts", () => {
  function fake(script: string): string {
    fs.chmodSync(write("env/bin/python", `#!/bin/sh\n${script}\n`), 0o755);
    return join(service, "env");
  }
  const answering = (about: object) =>
    fake(
      `echo '${JSON.stringify({ prefix: join(service, "env"), base: "/usr", minor: 12, ...about })}'`,
    );

  it("is asked for its version and torch", () => {
    const folder = join(root, "venv");
    execFileSync("python3", ["-m", "venv", "--without-pip", folder]);
    expect(readPython(folder)).toMatchObject({ folder, hasTorch: false });
    const [version = ""] = fs.readdirSync(join(folder, "lib"));
    fs.writeFileSync(join(folder, "lib", version, "site-packages", "torch.py"), "");
    expect(readPython(folder).hasTorch).toBe(true);
    expect(mismatch({ converge: true, python: folder }, { with: [] })).toBe("without --python");
  });

  it("brings the Python that it was made from, unless that is the system's", () => {
    expect(readPython(answering({})).base).toBeUndefined();
    expect(readPython(answering({ base: root })).base).toBe(root);
  });

  it.each([
    ["is not a folder", () => join(fake(""), "bin/python")],
    ["is the system's own Python", () => "/usr"],
    ["is missing or a broken link", () => service],
    ["does not run as Python 3: no libpython", () => fake("echo no libpython >&2; exit 127")],
    ["does not run as Python 3: it gave no answer", () => fake("echo 3")],
    ["belongs to /usr", () => answering({ prefix: "/usr" })],
    ["has Python 3.9; the daemon needs 3.10", () => answering({ minor: 9 })],
  ])("is refused if it %s", (message, folder) => {
    expect(() => readPython(folder())).toThrow(message);
  });
});

describe("the options of fleet lab up", () => {
  const OLD_LAB = { with: [] };

  it.each([
    [{}, true, true],
    [{ paths: false }, false, false],
    [{ inUse: true }, false, false],
    [{ inventory: "mine.yaml" }, true, false],
    [{ inventory: "mine.yaml", paths: true }, true, true],
  ])("%j boot a lab with forwarders: %s, and with a relay: %s", (options, paths, relay) => {
    expect(labOptions({ converge: true, ...options })).toMatchObject({ paths, relay });
  });

  it("fit a lab of an older version if none is given", () => {
    expect(mismatch({ converge: true }, OLD_LAB)).toBeNull();
  });

  it("name what a running lab has instead", () => {
    const own = { converge: true, checkout: root };
    const running = { ...labOptions(own), with: [] };
    expect(mismatch(own, running)).toBeNull();
    expect(mismatch(own, OLD_LAB)).toBe("with the stand-in daemon");
    expect(mismatch(own, { ...running, checkout: "/other" })).toBe("with the checkout /other");
    expect(mismatch({ ...own, requirements: write("r.txt", "lz4") }, running)).toBe("without lz4");
    expect(mismatch({ converge: true, paths: true }, OLD_LAB)).toBe("without --paths");
    expect(mismatch({ converge: true, paths: true }, { ...OLD_LAB, paths: true })).toBeNull();
    expect(mismatch({ ...own, paths: true }, { ...running, relay: false })).toBe("without --paths");
    expect(mismatch({ ...own, paths: false }, running)).toBe("with paths");
  });
});
