import { spawnSync } from "node:child_process";
import { join } from "node:path";

it("builds venvs with the real pip", () => {
  const done = spawnSync("python3", ["-B", "build_checks.py"], {
    cwd: join(__dirname, "../../../payload/agent"),
    encoding: "utf8",
  });
  expect(done.stderr).toMatch(/\nOK( \(skipped=\d+\))?\n$/);
}, 300_000);
