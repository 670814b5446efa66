/** A clone of this repository as the project, with the real CLI. */

import { spawnSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { pulumiEnv } from "../../lab/fleet/program";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { mistakeIn } from "../docs/fleetParser";
import { fleet } from "./inProcess";
import { root } from "./run";

const SOURCE = ["--repository", "https://example.com/RingRift.git", "--commit", "a".repeat(40)];
const TUNNELS = ["--zone", "example.com", "--account", "0".repeat(32)];
const SHIPPED = readFileSync(join(root, "Pulumi.prod.yaml"), "utf8");

let [folder, clone, cli] = ["", "", ""];
let env: NodeJS.ProcessEnv;
const run = (...args: string[]) => fleet(args, "", clone, env);
const read = (project = clone) => readFileSync(join(project, "Pulumi.prod.yaml"), "utf8");
const write = (text: string) => writeFileSync(join(clone, "Pulumi.prod.yaml"), text);
const settings = (project = clone) =>
  (parse(read(project)) as { config: Record<string, unknown> }).config;

beforeAll(async () => void (cli = await ensurePulumi(silent)), 900_000);
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "clone-"));
  clone = join(folder, "clone");
  mkdirSync(join(folder, "state"));
  const ofProject = readdirSync(root).filter((name) =>
    /^Pulumi\.|^package\.json$|^\.gitignore$/.test(name),
  );
  for (const name of ofProject) cpSync(join(root, name), join(clone, name));
  cpSync(join(root, "examples/distributed_hosts.yaml"), join(clone, "distributed_hosts.yaml"));
  env = { ...pulumiEnv(folder, "a passphrase", {}), PULUMI_HOME: folder, FLEET_PULUMI: cli };
});
afterEach(() => rmSync(folder, { recursive: true }));

it("has one stack, whose settings commands take without being told", async () => {
  expect((await run("check")).stderr).toBe("stack: prod (the only one)\n");
});

it("names commands in its header that exist", () => {
  const commands = [...SHIPPED.matchAll(/^# {3}npx (fleet .*)/gm)].map(([, line = ""]) =>
    line.split(" "),
  );
  expect(commands.map(([, name]) => name)).toEqual(["init", "secrets", "trust"]);
  for (const words of commands) expect(mistakeIn({ words, isWhole: true })).toBeUndefined();
});

it.each([
  [["--no-takeover"], true],
  [[], undefined],
])("gets the settings of a new project from init %j", async (words, ringrift) => {
  const own = join(folder, "own");
  cpSync(join(clone, "distributed_hosts.yaml"), join(own, "distributed_hosts.yaml"));
  await run("init", own, "--no-install", ...SOURCE, ...words);
  const { code, stdout } = await run("init", "--json", ...SOURCE, ...words);
  expect(code).toBe(0);
  expect(settings()).toEqual(settings(own));
  expect(settings()).toHaveProperty("p2p:source");
  expect(settings()["p2p:ringrift"]).toBe(ringrift);
  expect(read().includes("# p2p:ringrift")).toBe(ringrift === undefined);
  expect(JSON.parse(stdout)).toMatchObject({
    written: [
      "Pulumi.prod.yaml",
      ".github/workflows/fleet.yml",
      ".github/actions/fleet/action.yml",
    ],
    warnings: [],
  });
  const workflow = readFileSync(join(clone, ".github/workflows/fleet.yml"), "utf8");
  expect(workflow).toContain("--policy-pack policy");
});

it("offers the takeover although it has no setting to add", async () => {
  expect((await run("init")).stdout).toContain("npx fleet init --takeover");
});

it("keeps the user's settings and comments, and takes no option twice", async () => {
  write(`${SHIPPED}  # We restart them ourselves.\n  p2p:busyWorkers: defer\n`);
  expect((await run("init", ...SOURCE)).code).toBe(0);
  expect(settings()).toMatchObject({ "p2p:busyWorkers": "defer", "p2p:source": {} });
  expect(read()).toContain("# We restart them ourselves.");
  const before = read();
  expect((await run("init", ...SOURCE)).stderr).toContain("set p2p:source there");
  expect(read()).toBe(before);
});

it.each<[string, () => void]>([
  ["only the file knows", () => write(`${SHIPPED}encryptionsalt: v1:other-backend\n`)],
  [
    "only the backend knows",
    () => {
      expect(spawnSync(cli, ["stack", "init", "prod"], { cwd: clone, env }).status).toBe(0);
      write(SHIPPED);
    },
  ],
])("changes no setting of a stack that %s", async (_, create) => {
  create();
  const before = read();
  expect((await run("init", "--no-takeover")).stdout).toContain("kept   Pulumi.prod.yaml");
  expect(await run("init", ...TUNNELS)).toMatchObject({ code: 2 });
  expect(read()).toBe(before);
});

it("writes nothing if the backend cannot be asked, or the file cannot be edited", async () => {
  const files = readdirSync(clone);
  const lost = await fleet(["init"], "", clone, { ...env, FLEET_PULUMI: join(folder, "none") });
  expect([lost.code, read()]).toEqual([2, SHIPPED]);
  write("config: { p2p:inventory: distributed_hosts.yaml }\n");
  expect((await run("init", "--no-takeover")).stderr).toContain("cannot be edited safely");
  expect(readdirSync(clone)).toEqual(files);
});

it("is told in JSON which credentials its new stack lacks", async () => {
  write(SHIPPED.replace(/# (p2p:cloudflare:\n {2})# (.*\n {2})# /, "$1$2"));
  const { stdout } = await run("secrets", "--create-stack", "--dry-run", "--json");
  expect(JSON.parse(stdout)).toMatchObject({ missingCredentials: ["cloudflare:apiToken"] });
});
