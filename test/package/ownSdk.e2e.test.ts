/** The package in a team's own project, where npm chooses the versions. It needs the npm registry. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { pathForRealCli } from "../../lab/engine/launch/plugins";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run } from "../../lab/fleet/run";
import { entryOf } from "../../lab/simulation/inventory";
import { packInto } from "./installed";

const folder = mkdtempSync(join(tmpdir(), "own-sdk-"));
const FLEET =
  'new Fleet("a", { inventory: "hosts.yaml", probe: "off", identitySecret: "i".repeat(64) })';

let tarball: string;
let pulumi: string;
beforeAll(async () => {
  tarball = packInto(folder).archive;
  pulumi = await ensurePulumi(silent);
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Creates a project, and returns a function that runs a script in it. */
function project(name: string, files: Record<string, string>) {
  const cwd = join(folder, name);
  const inventory = {
    p2p_voters: ["h1"],
    hosts: { h1: { ...entryOf("h1"), role: "coordinator" } },
  };
  mkdirSync(cwd);
  for (const [file, text] of Object.entries({ "hosts.yaml": stringify(inventory), ...files }))
    writeFileSync(join(cwd, file), text);
  const ownFolder = join(projectRoot(), "lab", "bin");
  const environment = { ...process.env, PATH: `${ownFolder}:${process.env.PATH}` };
  const plugins = pathForRealCli({ environment, folder: projectRoot(), ownFolder });
  const env = {
    ...process.env,
    PATH: [join(process.execPath, ".."), join(pulumi, ".."), plugins].join(":"),
    PULUMI_BACKEND_URL: `file://${cwd}`,
    PULUMI_CONFIG_PASSPHRASE: "passphrase of a test",
    PULUMI_SKIP_UPDATE_CHECK: "true",
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
  };
  return async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await run(["sh", "-ec", script], { cwd, env });
    expect(code === 0 ? "" : stdout + stderr).toBe("");
    return stdout;
  };
}

const INSTALL = "npm install --save-exact --ignore-scripts --no-audit --prefer-offline";

/** Returns the version of each copy of the SDK in a project. */
function sdksOf(name: string): string[] {
  const { packages } = JSON.parse(
    readFileSync(join(folder, name, "package-lock.json"), "utf8"),
  ) as {
    packages: Record<string, { version: string }>;
  };
  const copies = Object.entries(packages).filter(([path]) => path.endsWith("/@pulumi/pulumi"));
  return copies.map(([, { version }]) => version);
}

describe("the newest SDK", () => {
  let sh: ReturnType<typeof project>;
  beforeAll(async () => {
    const inline = `const { LocalWorkspace } = require("@pulumi/pulumi/automation");
      const { Fleet } = require("p2p-fleet");
      const program = async () => ({ peers: ${FLEET}.peers });
      LocalWorkspace.createStack({ projectName: "own", stackName: "dev", program })
        .then((stack) => stack.preview())
        .then(({ stdout }) => console.log(stdout));`;
    sh = project("newest", { "package.json": "{}", "own.js": inline });
    await sh(`${INSTALL} @pulumi/pulumi@latest ${tarball}`);
  });

  it("passes the tests of the resources", async () => {
    const jest = "npx jest --selectProjects=unit --runInBand --silent --json /resources/ /program/";
    const results = await sh(
      `export FLEET_TEST_SDK_PROJECT="$PWD"; cd '${projectRoot()}'; ${jest}`,
    );
    const { numPassedTests } = JSON.parse(results) as { numPassedTests: number };
    expect(numPassedTests).toBeGreaterThan(100);
  });

  it("runs the tour in a checkout, where nothing is bundled in advance", async () => {
    const files = "git ls-files -z --cached --others --exclude-standard";
    const printed = await sh(`mkdir ../checkout
      (cd '${projectRoot()}' && ${files} | tar -c --null --ignore-failed-read -T -) | tar -x -C ../checkout
      cd ../checkout
      ${INSTALL} @pulumi/pulumi@${sdksOf("newest")[0]}
      npm start -- --simulated`);
    expect(printed).toContain("Nothing is left running");
  }, 900_000);

  it("is shared with an inline program", async () => {
    expect(sdksOf("newest")).toEqual([expect.any(String)]);
    const printed = await sh("node own.js");
    expect(printed).toContain("Fleet: ");
    expect(printed).not.toContain("list of processes");
    const check = join(projectRoot(), "test/bin/runtime/sdkChanges.js");
    expect(
      JSON.parse(await sh(`node '${check}' "$PWD/node_modules/p2p-fleet/bin/preload.js"`)),
    ).toEqual({ hidesOutputs: true, frames: 0, skipsDebug: true, heavyModules: [] });
  });
});

it("runs a project of an earlier release that has no settings, with TypeScript of its own and no ts-node", async () => {
  const dependencies = {
    "@pulumi/pulumi": "3.280.0",
    "p2p-fleet": `file:${tarball}`,
    typescript: "6.0.3",
  };
  const sh = project("earlier", {
    "package.json": JSON.stringify({ dependencies }),
    "Pulumi.yaml": "name: own\nruntime: nodejs\n",
    // The SDK's fallback, TypeScript 3.8, does not know `satisfies`.
    "index.ts": `import { Fleet } from "p2p-fleet";\nexport const { peers } = ${FLEET} satisfies object;`,
  });
  await sh(`${INSTALL} --engine-strict`);
  expect(sdksOf("earlier")).toEqual(["3.280.0"]);
  expect(await sh("pulumi stack init dev; pulumi preview")).toContain("Fleet: ");
});
