import { spawnSync } from "node:child_process";
import { join } from "node:path";
import * as fc from "fast-check";
import { exporterProgram } from "../../../../components/features/monitoring/exporter";
import { pathsOf } from "../../../../components/features/paths/health";
import { type Facts } from "../../../../components/host/facts";
import { declarePythonTests } from "../../../payload/unittest";

const folder = join(__dirname, "../../../payload/exporter");

function python(args: readonly string[], input = "") {
  return spawnSync("python3", args, { cwd: folder, encoding: "utf8", input });
}

describe("the exporter's modules", () => {
  declarePythonTests("exporter");

  it("load as one file", () => {
    // Without the last line, which would start to inspect this machine.
    const program = exporterProgram().replace(/^main\(sys\.argv.*$/m, "");
    const done = spawnSync("python3", ["-IBc", loadText], { encoding: "utf8", input: program });
    expect([done.stderr, done.stdout]).toEqual(["", "ready\n"]);
  });
});

/** Runs a program from a temporary file. */
const loadText = `
import os, sys, tempfile
with tempfile.TemporaryDirectory() as folder:
    path = folder + "/exporter.py"
    with open(path, "w") as stream:
        stream.write(sys.stdin.read())
    exec(compile(open(path).read(), path, "exec"), {"__file__": path})
print("ready" if hasattr(sys.modules["exporter.exporter"], "main") else "not loaded")
`;

const PATHS = ["tailscale", "cloudflare", "direct"];
const VERDICTS = { "cut off": 0, last: 1, spare: 2, unknown: null } as const;

describe("the number of failures that would cut off a node", () => {
  it("is the same in the exporter and in fleet status", async () => {
    const names = ["h1", "h2", "h3", "h4", "h5", "relay"];
    const peers = fc.dictionary(
      fc.constantFrom(...names.slice(1)),
      fc.subarray(PATHS).map((up) => ({ up, active: up[0] ?? null, down: {}, daemon: "up" })),
      { noNullPrototype: true },
    );
    const declared = fc.subarray(names.slice(0, 5));
    const cases = (
      await fc.sample(fc.record({ watched: peers, declared }), { numRuns: 500, seed: 7 })
    ).map(({ watched, declared: voters }) => ({ watched, voters, node: "h1" }));
    const expected = cases.map(({ watched, voters, node }) => {
      // Forwarders watch every effective voter.
      const effective = voters.filter((name) => name === node || name in watched);
      const quorum = Math.floor(voters.length / 2) + 1;
      const facts = {
        paths: { watched, cutOff: [], waiting: [], troubles: [], mistake: null, error: null },
      } as unknown as Pick<Facts, "paths">;
      const status = pathsOf(facts, { self: node, voters: effective, quorum });
      return VERDICTS[status?.verdict ?? "unknown"];
    });
    const done = python(["test_exporter.py"], JSON.stringify(cases));
    expect(JSON.parse(done.stdout)).toEqual(expected);
    expect(new Set(expected)).toEqual(new Set([0, 1, 2, null]));
  });
});
