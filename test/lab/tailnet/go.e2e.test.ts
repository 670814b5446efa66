import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import { FETCHED, presentGo } from "../../../lab/fleet/goToolchain";
import { run, type RunResult } from "../../../lab/fleet/run";
import { describeUnless } from "../../skip";
import { compilerFlags } from "../goFlags";

const go = presentGo();
const title = "programs of the lab in Go";

jest.setTimeout(900_000);

it("fetches Go from its makers for a machine that has none", async () => {
  const folder = mkdtempSync(join(tmpdir(), "go-"));
  const script = join(projectRoot(), "lab", "scripts", "lab-go.sh");
  const env = { ...process.env, PATH: "/usr/sbin:/usr/bin:/sbin:/bin", GOTOOLCHAIN: "local" };
  const target = join(folder, "cached");
  const { code, stderr } = await run(["bash", script, target, FETCHED], { env });
  const { stdout } = await run([join(target, "go", "bin", "go"), "version"], { env });
  rmSync(folder, { recursive: true });
  expect([code, code === 0 ? "" : stderr]).toEqual([0, ""]);
  expect(stdout).toContain(`go version go${FETCHED} linux/`);
});

describeUnless(go === null && "there is no Go 1.27.4 or newer")(title, () => {
  // With the same options as lab/scripts/lab-tailnet.sh, to reuse its build cache.
  const script = readFileSync(join(projectRoot(), "lab", "scripts", "lab-tailnet.sh"), "utf8");
  const omitted = /^omit="([^"]+)"/m.exec(script)?.[1]?.split(/\s+/) ?? [];
  const tags = omitted.map((feature) => `ts_omit_${feature}`).join();
  const env = {
    ...process.env,
    GOTOOLCHAIN: "local",
    GOFLAGS: `-mod=readonly -trimpath -tags=${tags}`,
    CGO_ENABLED: "0",
    GOWORK: "off",
  };
  const inModule = (...argv: string[]): Promise<RunResult> =>
    run([go ?? "", ...argv], { cwd: `${projectRoot()}/lab/tailnet`, env });

  it("passes its own tests", async () => {
    const { code, stdout, stderr } = await inModule(
      "test",
      ...compilerFlags(),
      "-vet=off",
      "./...",
    );
    expect([code, code === 0 ? "" : stdout + stderr]).toEqual([0, ""]);
  });

  it("does not contain code that no server uses", () => {
    expect(omitted.slice(0, 2)).toEqual(["acme", "aws"]);
  });

  it("satisfies go vet", async () => {
    const { code, stderr } = await inModule("vet", ...compilerFlags(), "./...");
    expect([code, code === 0 ? "" : stderr]).toEqual([0, ""]);
  });

  it("has no mistakes in the language host of a built Pulumi CLI", async () => {
    const options = { cwd: `${projectRoot()}/lab/pulumi/host`, env };
    const { code, stderr } = await run([go ?? "", "vet", ...compilerFlags(), "."], options);
    expect([code, code === 0 ? "" : stderr]).toEqual([0, ""]);
  });

  it("lists its modules without URLs, and is formatted", async () => {
    const { stdout } = await inModule("mod", "verify");
    expect(stdout).toBe("all modules verified\n");
    const gofmt = (go ?? "").replace(/go$/, "gofmt");
    const folders = ["tailnet", "pulumi/host"].map((name) => `${projectRoot()}/lab/${name}`);
    const { stdout: unformatted } = await run([gofmt, "-l", ...folders]);
    expect(unformatted).toBe("");
  });
});
