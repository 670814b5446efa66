import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const root = join(__dirname, "..", "..", "..");
const preload = join(root, "bin", "preload.js");

function run(cwd: string, ...argv: string[]): unknown {
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { cwd, encoding: "utf8" });
  if (status !== 0) throw new Error(stderr);
  return JSON.parse(stdout);
}

describe("the changes to the SDK", () => {
  it("find every member in the installed version", () => {
    const script = `const sdk = (name) => require("@pulumi/pulumi/" + name);
      const members = () => [
        sdk("runtime/resource.js").registerResource,
        sdk("runtime/debuggable.js").debuggablePromise,
        sdk("runtime/stackTrace.js").getStackTrace,
        sdk("log").debug,
      ];
      const before = members();
      process.env.FLEET_SKIP_SDK_DEBUG = "1";
      require(${JSON.stringify(preload)});
      console.log(JSON.stringify(members().map((now, at) => [typeof before[at], now !== before[at]])));`;
    expect(run(root, "--eval", script)).toEqual(Array(4).fill(["function", true]));
  });

  it("take effect in the installed version", () => {
    expect(run(root, join(__dirname, "sdkChanges.js"), preload)).toEqual({
      hidesOutputs: true,
      frames: 0,
      skipsDebug: true,
      heavyModules: [],
    });
  });

  it("do no harm to a version that lacks files and has other parameters", () => {
    const project = mkdtempSync(join(tmpdir(), "other-sdk-"));
    const folder = join(project, "node_modules", "@pulumi", "pulumi", "runtime");
    mkdirSync(folder, { recursive: true });
    writeFileSync(
      join(folder, "resource.js"),
      "exports.registerResource = function (request, type) { return [...arguments]; };",
    );
    const script = `const { registerResource } = require("@pulumi/pulumi/runtime/resource.js");
      console.log(JSON.stringify(registerResource({}, "pulumi:pulumi:Stack")));`;
    try {
      expect(run(project, "--require", preload, "--eval", script)).toEqual([
        {},
        "pulumi:pulumi:Stack",
      ]);
    } finally {
      rmSync(project, { recursive: true });
    }
  });
});
