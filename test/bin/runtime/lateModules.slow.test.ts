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

/** Whether the compiler and npm's packages have really been loaded in that process. */
const LOADED = `const loaded = () => ["typescript/lib/typescript.js", "@npmcli/arborist/lib/node.js"].map(
  (name) => Object.keys(require.cache).some((file) => file.endsWith("/node_modules/" + name)));`;

describe("modules that the SDK loads late", () => {
  it("are not loaded when a program starts", () => {
    expect(
      inNode(`${LOADED} require("@pulumi/pulumi"); console.log(JSON.stringify(loaded()))`),
    ).toEqual([false, false]);
  });

  it("are loaded when the SDK needs them: functions are serialized as before", () => {
    const text = inNode(`${LOADED}
      const { runtime } = require("@pulumi/pulumi");
      const answer = 42;
      runtime.serializeFunction(() => answer)
        .then(({ text }) => console.log(JSON.stringify([loaded()[0], text.includes("42")])));`);
    expect(text).toEqual([true, true]);
  });

  it("are the modules themselves after that", () => {
    expect(
      inNode(`${LOADED} require("@pulumi/pulumi");
        const late = require("@npmcli/arborist");
        const { Arborist } = late;
        console.log(JSON.stringify(["Arborist" in late, require("@npmcli/arborist") === Arborist, loaded()[1]]))`),
    ).toEqual([true, true, true]);
  });

  it("include the Automation API, which works as before", () => {
    expect(
      inNode(`const { automation } = require("@pulumi/pulumi");
        const isLoaded = () => Object.keys(require.cache).some((file) => file.endsWith("/localWorkspace.js"));
        console.log(JSON.stringify([isLoaded(), automation.fullyQualifiedStackName("a", "b", "c"), isLoaded()]))`),
    ).toEqual([false, "a/b/c", true]);
  });

  it("include OpenTelemetry, which the runner loads only to trace", () => {
    expect(
      inNode(`const tracing = require("@pulumi/pulumi/cmd/run/tracing.js");
        const isLoaded = () => Object.keys(require.cache).some((file) => file.endsWith("/NodeTracerProvider.js"));
        const before = [isLoaded(), tracing.newSpan("run").isRecording()];
        tracing.start("http://127.0.0.1:1");
        // This package passes on the exports of another late one.
        const hasAll = "SimpleSpanProcessor" in require("@opentelemetry/sdk-trace-node");
        console.log(JSON.stringify([...before, isLoaded(), tracing.newSpan("run").isRecording(), hasAll]));
        process.exit()`),
    ).toEqual([false, false, true, true, true]);
  });
});

it("attaches no debugger before a program, and still names the file of a function that cannot be serialized", () => {
  const [isAttached, message] = inNode(`const { runtime } = require("@pulumi/pulumi");
    require("@pulumi/pulumi/runtime/closure/v8Hooks.js").isInitializedAsync().then(async () => {
      const isAttached = process.moduleLoadList.includes("NativeModule inspector");
      const source = "(() => { const native = Math.max.bind(null); return () => native(); })()";
      const capturing = require("node:vm").runInThisContext(source, "/project/provider.js");
      const message = await runtime.serializeFunction(capturing).catch((error) => error.message);
      console.log(JSON.stringify([isAttached, message]));
    })`) as [boolean, string];
  expect(isAttached).toBe(false);
  expect(message).toContain("provider.js");
});
