import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../lab/fleet/run";
import { root } from "./run";

const RECAP = {
  light: "red",
  reasons: [],
  voters: { declared: 1, effective: 1, quorum: 1, margin: 0 },
  groups: [{ kind: "failed", detail: "prepare: no room", hosts: ["a"] }],
  providers: [],
  notes: [],
  debts: [],
  paid: [],
  retry: "a",
};
const SHOWN = `Fleet: red
Voters: 1 of 1 can vote, and none may fail
failed  1 a
          prepare: no room
Next:
  1. Remove the causes that are listed above. Then run:
       npx fleet up`;

describe("fleet preview and fleet up", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-up-"));
  const pulumi = join(folder, "pulumi");
  afterAll(() => rmSync(folder, { recursive: true }));

  /** A fake for Pulumi and the program: prints its arguments and writes a recap to the given path. */
  const fleet = (variable: string, ...args: string[]) => {
    const recap = JSON.stringify(RECAP);
    writeFileSync(pulumi, `#!/bin/sh\necho "$@"\necho '${recap}' > "$${variable}"\nexit 3\n`, {
      mode: 0o755,
    });
    return run([process.execPath, join(root, "bin", "fleet.js"), ...args], {
      cwd: folder,
      env: { PATH: process.env["PATH"], NO_COLOR: "1", FLEET_PULUMI: pulumi },
    });
  };

  it("pass on their arguments, suppress the outputs, and end with the recap", async () => {
    expect(await fleet("P2P_UP_RECAP", "up", "-s", "prod", "--yes", "--target", "x")).toEqual({
      code: 3,
      stdout: `up --suppress-outputs -s prod --yes --target x\n${SHOWN} --stack prod --limit a\n`,
      stderr: "",
    });
    expect((await fleet("P2P_PREVIEW_RECAP", "preview", "--diff")).stdout).toBe(
      `preview --suppress-outputs --diff\n${SHOWN} --limit a\n`,
    );
  });

  it.each([
    ["program", {}, "1024 "],
    ["program", { PULUMI_PARALLEL: "2" }, "2 "],
    ["plugin", {}, "1024 true"],
  ])(
    "set Pulumi's parallelism and error handling for the %s, given %j",
    async (runner, env, set) => {
      const project = mkdtempSync(join(folder, "project-"));
      writeFileSync(join(project, "Pulumi.yaml"), "name: p2p\nruntime: nodejs\n");
      writeFileSync(join(project, "Pulumi.prod.yaml"), `config:\n  p2p:commandRunner: ${runner}\n`);
      const script = '#!/bin/sh\necho "$PULUMI_PARALLEL $PULUMI_CONTINUE_ON_ERROR"\n';
      writeFileSync(pulumi, script, { mode: 0o755 });
      const argv = [
        process.execPath,
        join(root, "bin", "fleet.js"),
        "up",
        "-C",
        project,
        "-ys",
        "prod",
      ];
      const given = { PATH: process.env["PATH"], FLEET_PULUMI: pulumi, ...env };
      expect(await run(argv, { cwd: folder, env: given })).toEqual({
        code: 0,
        stdout: `${set}\n`,
        stderr: "",
      });
    },
  );

  it("print only JSON on standard output with --json", async () => {
    expect(await fleet("P2P_PREVIEW_RECAP", "preview", "--json")).toEqual({
      code: 3,
      stdout: "preview --suppress-outputs --json\n",
      stderr: `${SHOWN} --limit a\n`,
    });
  });
});
