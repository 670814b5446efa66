import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { printUnits } from "../../cli/repair/printUnits";
import { type RepairInstallation, renderUnits } from "../../cli/repair/units";
import { itUnless } from "../skip";

const FLEET = join(__dirname, "..", "..", "bin", "fleet.js");
const PLAIN: RepairInstallation = {
  stack: "prod",
  user: "ops",
  project: "/srv/f",
  node: "/opt/node/bin/node",
  fleet: "/srv/f/fleet.js",
  pulumi: "/usr/bin/pulumi",
  environment: {},
};
const lines = (text: string, start: RegExp) => text.split("\n").filter((one) => start.test(one));

const folder = mkdtempSync(join(realpathSync(tmpdir()), "units-"));
afterAll(() => rmSync(folder, { recursive: true }));

it("keeps a folder's name in one piece, and systemd from expanding it", () => {
  const project = '/srv/a "b" 5%h $HOME';
  const text = renderUnits({ ...PLAIN, project, fleet: `${project}/fleet.js` });
  expect(lines(text, /^(Work|Exec|Environment=)/)).toEqual([
    'WorkingDirectory=/srv/a "b" 5%%h $HOME',
    "Environment=PATH=/opt/node/bin:/usr/bin:/usr/local/bin:/bin",
    'ExecStart=/opt/node/bin/node "/srv/a \\"b\\" 5%%h $$HOME/fleet.js" repair --stack prod --fetch',
  ]);
});

it.each([
  ["s3://bucket?region=eu-west-1", true],
  ["file:///home/a@b", true],
  ["postgres://ops:hunter2@db/state", false],
  ["postgres://db/state?password=hunter2", false],
])("passes on the backend %s: %s, and never the passphrase", (url, isShown) => {
  const environment = { PULUMI_BACKEND_URL: url, PULUMI_CONFIG_PASSPHRASE: "hunter2" };
  const text = renderUnits({ ...PLAIN, environment });
  expect([text.includes(url), text.includes("hunter2")]).toEqual([isShown, false]);
});

describe("the command, in a folder below a project without p2p:repair", () => {
  const project = join(folder, "my fleet");
  let printed: string;

  beforeAll(() => {
    mkdirSync(join(project, "below"), { recursive: true });
    writeFileSync(join(project, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
    writeFileSync(join(project, "Pulumi.prod.yaml"), "config: {}\n");
    const { stdout, stderr } = spawnSync(
      process.execPath,
      [FLEET, "repair", "--print-units", "--stack", "prod"],
      { cwd: join(project, "below"), env: { ...process.env, FLEET_PULUMI: "/opt/p/pulumi" } },
    );
    printed = `${String(stdout)}${String(stderr)}`;
  });

  it("prints this machine's paths", () => {
    expect(lines(printed, /^(Work|Exec|Environment=PATH)/)).toEqual([
      `WorkingDirectory=${project}`,
      expect.stringContaining(":/opt/p:"),
      `ExecStart=${process.execPath} ${FLEET} repair --stack prod --fetch`,
    ]);
  });

  it.each([
    ["darwin", /^warning: .*systemd, which macOS lacks/],
    ["linux", /^$/],
  ])("says on %s whether the units are of use there", (value, warning) => {
    const { platform } = process;
    jest.spyOn(process, "cwd").mockReturnValue(project);
    jest.spyOn(process.stdout, "write").mockReturnValue(true);
    jest.replaceProperty(process, "env", { ...process.env, FLEET_PULUMI: "/opt/p/pulumi" });
    const said = jest.spyOn(process.stderr, "write").mockReturnValue(true);
    Object.defineProperty(process, "platform", { value });
    try {
      printUnits({ stack: "prod" });
      expect(said.mock.calls.join("")).toMatch(warning);
    } finally {
      Object.defineProperty(process, "platform", { value: platform });
      jest.restoreAllMocks();
    }
  });

  const hasSystemd = spawnSync("systemd-analyze", ["--version"]).status === 0;
  itUnless(!hasSystemd && "needs systemd")("prints units that systemd-analyze accepts", () => {
    const files = printed.split(/^(?=# \/etc\/systemd)/m).map((text) => {
      const file = join(folder, basename(text.split("\n")[0] ?? ""));
      // systemd warns of the user nobody, who may be running this test.
      writeFileSync(file, text.replace("User=nobody", "User=ops"));
      return file;
    });
    expect(files.map((file) => basename(file))).toEqual([
      "fleet-repair.service",
      "fleet-repair.timer",
    ]);
    const { status, stderr } = spawnSync("systemd-analyze", ["verify", ...files]);
    expect([status, lines(String(stderr), /fleet-repair/)]).toEqual([0, []]);
  });
});
