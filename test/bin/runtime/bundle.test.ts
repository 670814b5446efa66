import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import { until } from "../../../lab/fleet/until";
import { engines } from "../../../package.json";

function livingChildren(parent: number | undefined): string[] {
  const rows = execFileSync("ps", ["-A", "-o", "ppid,stat,comm"], { encoding: "utf8" }).split("\n");
  return rows.filter((row) => new RegExp(`^ *${parent} +[^Z ]`).test(row));
}

it.each(["bin/fleet.js", "bin/program.js", "policy/index.js", "lab/bin/pulumi"])(
  "%s says what to do in a package that was installed without its build",
  (entry) => {
    const folder = mkdtempSync(join(tmpdir(), "unbuilt-"));
    for (const path of ["bin", entry])
      cpSync(join(projectRoot(), path), join(folder, path), { recursive: true });
    const { status, stderr } = spawnSync(process.execPath, [entry], { cwd: folder });
    rmSync(folder, { recursive: true });
    expect([status, String(stderr)]).toEqual([1, expect.stringContaining("ignore-scripts=true")]);
    expect(String(stderr)).not.toMatch(/^ +at /m);
  },
);

it.each(["bin/fleet.js", "bin/program.js"])("%s refuses a Node that is too old", (entry) => {
  const oldest = parseInt(engines.node.replace(">=", ""));
  const script = `Object.defineProperty(process.versions, "node", { value: "${oldest - 1}.9.0" });
    require("./${entry}");`;
  const { status, stderr } = spawnSync(process.execPath, ["-e", script], { cwd: projectRoot() });
  expect([status, String(stderr)]).toEqual([1, expect.stringContaining(`install Node ${oldest}`)]);
  expect(String(stderr)).not.toMatch(/^ +at /m);
});

it("ends the bundler's process while the command goes on", async () => {
  const script = `process.stdout.write(require("./bin/runtime/bundle.js").bundle("components/host/digest.ts"));
    process.stdin.resume();`;
  const command = spawn(process.execPath, ["-e", script], { cwd: projectRoot() });
  const bundle = String(await once(command.stdout, "data"));
  try {
    expect(readFileSync(bundle, "utf8")).toContain("function canonicalJson");
    await until(() => livingChildren(command.pid).length === 0, 30_000, 100);
    expect(livingChildren(command.pid)).toEqual([]);
    expect(command.exitCode).toBeNull();
  } finally {
    command.kill();
    // The next run has to build it again.
    rmSync(bundle);
  }
});
