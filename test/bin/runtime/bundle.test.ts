import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { projectRoot } from "../../../components/shared/projectRoot";
import { until } from "../../../lab/fleet/until";

function livingChildren(parent: number | undefined): string[] {
  const rows = execFileSync("ps", ["-A", "-o", "ppid,stat,comm"], { encoding: "utf8" }).split("\n");
  return rows.filter((row) => new RegExp(`^ *${parent} +[^Z ]`).test(row));
}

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
