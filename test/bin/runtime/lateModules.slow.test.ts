import { spawnSync } from "node:child_process";
import { join } from "node:path";

const root = join(__dirname, "..", "..", "..");

/** Runs a script in a new Node.js process, since this one has already loaded the modules. @returns its output as JSON */
function inNode(script: string): unknown {
  const argv = ["--require", "./bin/runtime/transpile.js", "--eval", script];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, {
    cwd: root,
    encoding: "utf8",
  });
  // Serializing functions inspects all built-in modules, and Node.js prints warnings for some, so stderr is not empty.
  if (status !== 0) throw new Error(stderr);
  return JSON.parse(stdout);
}

/** Whether the compiler has really been loaded in that process. */
const LOADED = `const loaded = () =>
  Object.keys(require.cache).some((file) => file.endsWith("/typescript/lib/typescript.js"));`;

describe("modules that the SDK loads late", () => {
  it("are not loaded when a program starts", () => {
    expect(
      inNode(`${LOADED} require("@pulumi/pulumi"); console.log(JSON.stringify(loaded()))`),
    ).toBe(false);
  });

  it("are loaded when the SDK needs them: functions are serialized as before", () => {
    const text = inNode(`${LOADED}
      const { runtime } = require("@pulumi/pulumi");
      const answer = 42;
      runtime.serializeFunction(() => answer)
        .then(({ text }) => console.log(JSON.stringify([loaded(), text.includes("42")])));`);
    expect(text).toEqual([true, true]);
  });

  it("are the modules themselves after that", () => {
    expect(
      inNode(`${LOADED} require("@pulumi/pulumi");
        const late = require("@pulumi/pulumi/typescript-shim");
        const isListed = "createProgram" in late;
        console.log(JSON.stringify([isListed, require("@pulumi/pulumi/typescript-shim") !== late, loaded()]))`),
    ).toEqual([true, true, true]);
  });

  it("include the Automation API, which works as before", () => {
    expect(
      inNode(`const { automation } = require("@pulumi/pulumi");
        const isLoaded = () => Object.keys(require.cache).some((file) => file.endsWith("/localWorkspace.js"));
        console.log(JSON.stringify([isLoaded(), automation.fullyQualifiedStackName("a", "b", "c"), isLoaded()]))`),
    ).toEqual([false, "a/b/c", true]);
  });
});
