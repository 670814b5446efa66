/** The way back from a version of a newer format, with the real CLI, in a project whose host is not contacted. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { FORMAT, THIS_VERSION } from "../../components/shared/version";
import { pathForRealCli } from "../../lab/engine/launch/plugins";
import { pulumiEnv } from "../../lab/fleet/program";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run } from "../../lab/fleet/run";
import { fleet } from "../cli/run";
import { CHEAP_NODE } from "./cheapRuns";
import { COMMIT_ALL, wayBack, writePrograms } from "./wayBack";

const NEWER = { version: "9.1.0", format: FORMAT + 1 };

interface State {
  readonly deployment: { readonly resources: { urn: string; outputs?: Record<string, unknown> }[] };
}

describe("a stack of a newer format", () => {
  const files = mkdtempSync(join(tmpdir(), "way-back-"));
  const folder = join(files, "project");
  let env: NodeJS.ProcessEnv;
  let upgraded: string;

  async function sh(line: string) {
    const { code, stdout, stderr } = await run(["sh", "-ec", line], { cwd: folder, env });
    return { code, said: stdout + stderr };
  }
  async function must(line: string): Promise<string> {
    const { code, said } = await sh(line);
    if (code !== 0) throw new Error(`${line}: ${code}\n${said}`);
    return said;
  }
  const state = async () => JSON.parse(await must("pulumi stack export --show-secrets")) as State;
  const standing = async () =>
    (await state()).deployment.resources.map(({ urn, outputs }) => ({ urn, outputs }));

  beforeAll(async () => {
    const ownFolder = join(projectRoot(), "lab", "bin");
    const environment = { ...process.env, PATH: `${ownFolder}:${process.env["PATH"] ?? ""}` };
    const path = pathForRealCli({ environment, folder: projectRoot(), ownFolder });
    env = {
      ...pulumiEnv(files, "passphrase of a test"),
      ...CHEAP_NODE,
      PATH: `${writePrograms(join(files, "bin"))}:${path}`,
      FLEET_PULUMI: await ensurePulumi(silent),
    };
    expect(fleet(["init", folder, "--yes"]).code).toBe(0);
    for (const made of [join(files, "state"), join(folder, "node_modules")]) mkdirSync(made);
    symlinkSync(join(projectRoot(), "node_modules/@pulumi"), join(folder, "node_modules/@pulumi"));
    symlinkSync(projectRoot(), join(files, "package"));
    // The example's host has no pinned key, which counts as unreachable.
    await must(`npm install ${join(files, "package")}; pulumi stack init prod; npx fleet secrets
      pulumi config set --path p2p:policy.maxUnreachable 100%; npx fleet up; ${COMMIT_ALL}`);
    upgraded = await must(`npx fleet upgrade ${join(files, "package")}`);

    const newer = await state();
    for (const { outputs } of newer.deployment.resources)
      if (outputs?.["writtenBy"]) outputs["writtenBy"] = NEWER;
    writeFileSync(join(files, "newer.json"), JSON.stringify(newer));
    await must(`pulumi stack import --file ${join(files, "newer.json")}`);
  });
  afterAll(() => rmSync(files, { recursive: true }));

  it("was saved by fleet upgrade, which printed a summary", async () => {
    expect(upgraded).toMatch(/^Resources: \d+ unchanged\n(.*\n)*Fleet: /);
    expect(upgraded.split("\n").length).toBeLessThan(35);
    expect(await must("git status --porcelain")).toBe("");
    const [saved = ""] = /saved-states\/\S+/.exec(upgraded) ?? [];
    expect(readFileSync(join(folder, saved), "utf8")).toContain(`"format": ${FORMAT}`);
  });

  it("is refused, stays as it is, and can still be read", async () => {
    const before = await standing();
    for (const line of ["npx fleet up", "pulumi destroy --run-program --yes --skip-preview"]) {
      const { code, said } = await sh(line);
      expect(said).toContain("install p2p-fleet 9.1.0 or newer");
      expect(code).not.toBe(0);
      expect(await standing()).toEqual(before);
    }
    expect(JSON.parse(await must("npx fleet outputs --stack prod"))).toMatchObject({
      writtenBy: NEWER,
    });
  });

  it("goes back as documented", async () => {
    await must(wayBack(upgraded).join("\n"));
    expect(JSON.parse(await must("pulumi stack output writtenBy --json"))).toEqual(THIS_VERSION);
  });
});
