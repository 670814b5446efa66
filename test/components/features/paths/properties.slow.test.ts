import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ensureVirtualEnv } from "../../../lint/tools";

// Seeded property tests of the parsers that read from the network. SEED and CASES choose others.

const FOLDER = join(__dirname, "../../../payload/forwarder/properties");

it.each(["http", "websocket", "streams"])("the properties of the %s parser hold", (name) => {
  const bin = ensureVirtualEnv("parser-references", join(FOLDER, "requirements.txt"));
  const done = spawnSync(join(bin, "python"), ["-B", "-m", "unittest", `test_${name}`], {
    cwd: FOLDER,
    encoding: "utf8",
    // A parser that hangs is killed, and fails the test.
    timeout: 110_000,
  });
  expect(done.stderr).toMatch(/\nOK\n$/);
  expect(done.status).toBe(0);
});
