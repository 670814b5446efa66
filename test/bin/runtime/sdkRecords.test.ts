import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { recapLast } from "../../../cli/shared/pulumiRuns/recapLast";

const root = join(__dirname, "..", "..", "..");

/** What a program that starts like ours prints. */
function run(script: string, env: NodeJS.ProcessEnv = process.env): unknown {
  const argv = ["--require", "./bin/runtime/transpile.js", "--eval", script];
  const options = { cwd: root, encoding: "utf8", env } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, options);
  if (status !== 0 || stdout === "") throw new Error(stderr);
  return JSON.parse(stdout);
}

const PROMISE = `const { debuggablePromise } = require("@pulumi/pulumi/runtime/debuggable.js");
  const promise = Promise.resolve();
  debuggablePromise(promise, "one");
  console.log(JSON.stringify([promise._debugCtx, promise._debugStackTrace.split("\\n").length > 1, new Error("x").stack.split("\\n").length > 3]));`;

const MESSAGES = `const { debug, info } = require("@pulumi/pulumi/log");
  console.log(JSON.stringify([debug, info].map((log) => log.toString().includes("getEngine"))));`;

describe("what the SDK records for nobody", () => {
  it("notes where a promise was made only for those who look for promises that never settle", () => {
    expect(run(PROMISE)).toEqual(["one", false, true]);
    expect(run(PROMISE, { ...process.env, PULUMI_DEBUG_PROMISE_LEAKS: "1" })).toEqual([
      "one",
      true,
      true,
    ]);
  });

  it("sends debug messages when Pulumi is run directly", () => {
    expect(run(MESSAGES)).toEqual([true, true]);
  });

  it.each([
    [["--diff", "-y", "--debug=false"], false],
    [["--debug"], true],
    [["--debug=true"], true],
    [["-d"], true],
    [["-yd"], true],
  ])("with fleet preview %j sends debug messages: %s", async (flags, isSent) => {
    let sent: unknown;
    await recapLast(["preview", ...flags], { by: "fleet" }, (_, environment) => {
      sent = run(MESSAGES, { ...process.env, ...environment });
      return Promise.resolve(0);
    });
    expect(sent).toEqual([isSent, true]);
  });
});
