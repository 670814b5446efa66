import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";

describe("the program", () => {
  it("ends at once with an error when there is no stack, without the SDK's inspection of half a minute", async () => {
    pulumi.runtime.setAllConfig({ "p2p:maxParallel": "many" });
    const { default: program } = (await import("../index")) as unknown as {
      default: () => Promise<unknown>;
    };
    const error = await program().catch((thrown: unknown) => thrown);
    await pulumi.runtime.disconnect();
    expect(pulumi.RunError.isInstance(error)).toBe(true);
    expect(error).toMatchObject({
      message: 'p2p:maxParallel: expected an integer from 1 to 512, got "many"',
      stack: undefined,
    });
  });
});

describe("in a process that Pulumi has started below the project's folder", () => {
  const project = realpathSync(mkdtempSync(join(tmpdir(), "fleet-program-")));
  const source = join(project, "src");
  beforeAll(() => mkdirSync(source));
  afterAll(() => rmSync(project, { recursive: true }));

  /** Loads the sources without the bundle. */
  function folderAfter(call: string): string {
    const root = join(__dirname, "..");
    const program = `const fleet = require(${JSON.stringify(join(root, "index.ts"))});
      ${call}; require("node:fs").writeSync(1, process.cwd()); process.reallyExit(0);`;
    const args = ["--require", join(root, "bin", "runtime", "transpile.js"), "-e", program];
    const env = { ...process.env, PULUMI_NODEJS_ROOT_DIRECTORY: project };
    return execFileSync(process.execPath, args, { cwd: source, env, encoding: "utf8" });
  }

  it(
    "the function changes into that folder",
    () => expect(folderAfter("fleet()")).toBe(project),
    120_000,
  );

  it(
    "the component does not",
    () => expect(folderAfter("new fleet.Fleet('a')")).toBe(source),
    120_000,
  );
});
