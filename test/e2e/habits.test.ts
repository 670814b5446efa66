/**
 * Types what Pulumi's users type by habit, with the real CLI, on a running fleet with a tailnet and tunnels. The hosts
 * and both APIs are simulated. The habits follow each other on one fleet, which none of them may harm.
 */

import { Project } from "../simulation/leave/project";
import { RealCli } from "./realCli";

jest.setTimeout(600_000);

const project = new Project();
let cli: RealCli;
let running: Map<string, string>;

beforeAll(async () => {
  cli = await RealCli.start(await project.start());
  await cli.must("up --yes --skip-preview");
  running = project.things();
  expect([...running.keys()]).toEqual(
    expect.arrayContaining(["software w2", "device w2", expect.stringMatching(/^record w2\./)]),
  );
});
afterAll(() => {
  (cli as RealCli | undefined)?.close();
  project.world.close();
});

/** Runs a command, and checks that no daemon has restarted, and that the hosts and the APIs have what they had. */
async function harmless(line: string, stack?: string) {
  const result = await cli.run(line, stack);
  expect([project.differencesFrom(running), project.prod.hosts.started]).toEqual([[], []]);
  return result;
}

async function expectRefused(options: string): Promise<void> {
  const before = await cli.urns();
  const { code, said } = await harmless(`destroy --yes ${options}`);
  expect([code === 0, said]).toEqual([false, expect.stringContaining("npx fleet destroy")]);
  expect(await cli.urns()).toEqual(before);
}

it.each([
  "",
  "--skip-preview",
  "--skip-preview --continue-on-error --exclude-protected",
  "--skip-preview --refresh --remove",
  "--skip-preview --target **DnsRecord** --target-dependents",
  "--skip-preview --run-program",
  "--skip-preview --run-program --continue-on-error --refresh",
  "--skip-preview --run-program --target **DnsRecord**",
])("refuses destroy %s", expectRefused);

it.each([
  "refresh --yes --skip-preview",
  "refresh --yes --skip-preview --run-program",
  "up --yes",
  "up --yes --skip-preview --target **::w2-*",
])("changes nothing in %s, and still refuses a destroy", async (line) => {
  expect(await harmless(line)).toMatchObject({ code: 0 });
  await expectRefused("--skip-preview");
});

it.each([
  ["staging", "--copy-config-from prod", []],
  ["test", "", [`config set p2p:identitySecret ${"t".repeat(64)}`]],
])("keeps the stack %s of stack init %s away from prod's hosts", async (stack, options, more) => {
  await cli.init(stack, options);
  for (const line of more) await cli.must(line, stack);
  const { code, said } = await harmless("up --yes --skip-preview", stack);
  expect([code === 0, said]).toEqual([false, expect.stringContaining("the stack prod")]);
  expect(await harmless("destroy --yes --skip-preview", stack)).toMatchObject({ code: 0 });
});

it("fails a red preview, but not the preview of up", async () => {
  project.machine("h1").isOn = false;
  const [preview, up] = [await harmless("preview"), await harmless("up --yes")];
  project.machine("h1").isOn = true;
  expect([preview.code === 0, preview.said]).toEqual([false, expect.stringMatching(/Fleet: red/)]);
  expect(up.said).toContain("Updating (prod)");
  expect(await harmless("preview")).toMatchObject({ code: 0 });
});

it("keeps the hosts through stack rename", async () => {
  await cli.must("stack rename live");
  cli.stack = "live";
  await expectRefused("--skip-preview");
  const { code, said } = await harmless("up --yes --skip-preview");
  expect([code, said]).toEqual([0, expect.not.stringContaining("belongs to")]);
});

describe("new Fleet in a larger program", () => {
  const OWN = 'new pulumi.ComponentResource("team:index:Dashboard", "dashboard");';
  const FLEET = 'exports.peers = new Fleet("training", Fleet.stackSettings()).peers;';
  const ofFleet = async () => (await cli.urns()).filter((urn) => urn.includes("p2p:components:"));

  it("takes the function's place, and refuses a destroy", async () => {
    cli.program(OWN + FLEET);
    expect(await harmless("up --yes --skip-preview")).toMatchObject({ code: 0 });
    await expectRefused("--skip-preview");
    await expectRefused("--skip-preview --run-program --continue-on-error");
  });

  it("lets a destroy with targets delete the program's own resources", async () => {
    const line = "destroy --yes --skip-preview --run-program --target **::dashboard";
    expect(await harmless(line)).toMatchObject({ code: 0 });
    expect((await cli.urns()).filter((urn) => urn.endsWith("::dashboard"))).toEqual([]);
  });

  it.each(["up --yes", "up --yes --skip-preview", "destroy --yes --skip-preview --run-program"])(
    "loses nothing in %s of a program that lacks it",
    async (line) => {
      const before = await ofFleet();
      cli.program(OWN);
      const { code, said } = await harmless(line);
      cli.program(OWN + FLEET);
      expect([code === 0, said]).toEqual([false, expect.stringContaining("npx fleet destroy")]);
      expect(await ofFleet()).toEqual(before);
    },
  );

  it("stays whole in a destroy --exclude-protected, if it is protected", async () => {
    cli.program(OWN + FLEET.replace("stackSettings()", "stackSettings(), { protect: true }"));
    await cli.must("up --yes --skip-preview");
    const before = await ofFleet();
    const line = "destroy --yes --skip-preview --run-program --exclude-protected";
    expect(await harmless(line)).toMatchObject({ code: 0 });
    expect(await ofFleet()).toEqual(before);
    expect((await cli.urns()).filter((urn) => urn.endsWith("::dashboard"))).toEqual([]);
    cli.program(OWN + FLEET);
    await cli.must("up --yes --skip-preview");
  });
});

it("refuses a destroy while an uninstall is deferred, and allows it afterwards", async () => {
  const { prod } = project;
  prod.settings["state"] = "absent";
  project.machine("w2").faults.set("w2", "training");
  await cli.must("up --yes --skip-preview");
  expect(project.differencesFrom(running).filter((name) => !/ c[34]$|^policy$/.test(name))).toEqual(
    [],
  );
  running = project.things();
  await expectRefused("--skip-preview");

  project.machine("w2").faults.clear();
  await cli.must("up --yes --skip-preview");
  await cli.must("destroy --yes --skip-preview");
  expect([await cli.urns(), [...project.things().keys()]]).toEqual([
    [],
    ["policy", "device laptop", "device box-h1"],
  ]);
});
