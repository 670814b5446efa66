/** `fleet destroy` with the whole program on simulated hosts. test/e2e/tunnels.test.ts has Pulumi and Cloudflare. */

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { launchProgram } from "../../cli/shared/pulumiRuns/runProgram";
import { foreground } from "../../cli/shared/terminal/foreground";
import { recapVariable } from "../../components/fleet/common/recapFile";
import { FLEET_TYPE, packRecord } from "../../components/fleet/common/record";
import { type RunRecap } from "../../components/fleet/report/commits";
import { withSsh } from "../../components/host/sshConnector";
import { SUDO_REFUSED } from "../../components/host/sudoPassword";
import { TRAINING } from "../../lab/simulation/host";
import { commandsToRun } from "../docs/commandsToRun";
import { SimulatedStack, withoutWaiting } from "../simulation/stack";
import { fleet } from "./inProcess";

jest.mock("../../cli/shared/pulumiRuns/runProgram", () => ({ launchProgram: jest.fn() }));
jest.mock("../../components/host/sshConnector");
jest.mock("../../cli/shared/terminal/foreground", () => ({ foreground: jest.fn() }));
withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "w1"];
const FILE = "Pulumi.prod.yaml";
const SETTINGS = "config:\n  # Ours.\n  p2p:stopSeconds: 20\n";
/** It records each destroy, which fails while the file `busy` exists. */
const PULUMI = `#!/bin/sh
[ "$1" = destroy ] || exec cat "$4.json"
echo "$3" >> destroyed; [ ! -e busy ] && echo '{"deployment":{}}' > "$3.json"
`;

let folder: string;
let stack: SimulatedStack;
/** Is called between the plan and the uninstall. */
let meanwhile: () => void;

const write = (name: string, text: string) =>
  writeFileSync(join(folder, name), text, { mode: 0o755 });
const read = (name: string) => readFileSync(join(folder, name), "utf8");
const installed = () => HOSTS.filter((name) => stack.hosts.host(name).prepared);

function saveState(name = "prod"): void {
  const { outputs } = stack;
  const record = packRecord({ version: 1, prefix: "", hasSelfReference: false, outputs });
  const resources = [
    { type: FLEET_TYPE, outputs: record },
    { type: "cloudflare:index/dnsRecord:DnsRecord", inputs: { name: "h1.example.com" } },
    { type: "aws:s3/bucket:Bucket" },
  ];
  write(`${name}.json`, JSON.stringify({ deployment: { resources } }));
}

async function destroy(...words: string[]) {
  write("distributed_hosts.yaml", stack.inventoryText());
  const env = { FLEET_PULUMI: join(folder, "pulumi"), PULUMI_HOME: folder };
  return fleet(["destroy", ...words], "", folder, env);
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "destroy-"));
  write("Pulumi.yaml", "name: p2p\nruntime: nodejs\n");
  write(FILE, SETTINGS);
  write("pulumi", PULUMI);
  write("destroyed", "");
  stack = new SimulatedStack(HOSTS);
  await stack.up();
  saveState();
  meanwhile = () => undefined;
  jest.mocked(withSsh).mockImplementation((work) => work(stack.hosts));
  jest
    .mocked(foreground)
    .mockImplementation(([command = "", ...args]) =>
      Promise.resolve(spawnSync(command, args).status ?? 1),
    );
  jest.mocked(launchProgram).mockImplementation(async (verb, args) => {
    const file = verb === "up" ? FILE : (args[args.indexOf("--config-file") + 1] ?? "");
    stack.settings = (
      parse(readFileSync(file, "utf8")) as { config: typeof stack.settings }
    ).config;
    if (verb === "up") meanwhile();
    await stack[verb]({ [recapVariable(verb)]: "recap.json" });
    if (verb === "up") saveState();
    const result = JSON.parse(read("recap.json")) as RunRecap;
    return { code: result.light === "red" ? 1 : 0, recap: "", result };
  });
});
afterEach(() => rmSync(folder, { recursive: true }));

const expectUnchanged = () =>
  expect([read(FILE), read("destroyed"), installed()]).toEqual([SETTINGS, "", HOSTS]);
const train = () =>
  void (stack.hosts.moreFacts = (name) => (name === "w1" ? { runningJobs: [TRAINING] } : {}));

it("shows what goes and what stays, and changes nothing without a yes", async () => {
  stack.edit("w1", { status: "stopped" });
  for (const [, ...words] of commandsToRun("fleet", "destroy")) {
    const { code, stdout } = await destroy(...words.slice(1));
    const [goes, stays] = stdout.split("This stays");
    expect(code).toBe(1);
    expect(goes).toMatch(/h1, h2, h3: .*1 DNS record, 1 of aws:s3.*h1\.example\.com/s);
    expect(stays).toMatch(/games and models.*w1 \(status: stopped/s);
  }
  expect((await destroy("--dry-run", "--yes")).code).toBe(0);
  expectUnchanged();
});

it("ends with the verdict, what stays, and the steps for the leftovers and the stack's file", async () => {
  stack.edit("w1", { status: "stopped" });
  const { stdout } = await destroy("--yes");
  expect(stdout).toMatch(
    /\nDestroyed\..*\nThis stays:\n.*\nNext:\n +1\. Commit and push Pulumi.prod.yaml.*2\. Our software may be left on w1.*npx fleet destroy\n$/s,
  );
});

it("takes the three steps, and then has nothing left to do", async () => {
  const { code, stdout } = await destroy("--yes", "--json");
  expect([code, installed(), read("destroyed")]).toEqual([0, [], "prod\n"]);
  expect(JSON.parse(stdout)).toMatchObject({ uninstall: HOSTS, destroyed: true });
  expect(read(FILE)).toBe(`${SETTINGS}  p2p:state: absent\n`);
  expect(await destroy()).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Nothing to/) });
});

it.each([
  "",
  "  p2p:busyWorkers: drain\n",
  "  p2p:rollout: { endJobs: true }\n",
  "  p2p:rollout: { drainSeconds: 60 }\n",
])("ends training only with --end-jobs, with the setting %j", async (setting) => {
  write(FILE, SETTINGS + setting);
  train();
  const refused = await destroy("--yes");
  expect([refused.code, installed(), read(FILE)]).toEqual([1, HOSTS, SETTINGS + setting]);
  expect(refused.stdout).toMatch(
    /w1: .*training.*Next:\n.*\n +npx fleet destroy --wait-for-jobs\n.*destroy --end-jobs\n$/s,
  );
  const { code, stdout } = await destroy("--yes", "--end-jobs");
  expect([code, installed()]).toEqual([0, []]);
  expect(stdout).toMatch(/w1: these jobs end: training/);
});

it("uninstalls a host after its job with --wait-for-jobs", async () => {
  train();
  meanwhile = () => void (stack.hosts.moreFacts = () => ({}));
  expect([(await destroy("--yes", "--wait-for-jobs")).code, installed()]).toEqual([0, []]);
});

it("does not begin while a host is unreachable, unless its machine is gone", async () => {
  stack.hosts.faults.set("w1", "off");
  expect((await destroy("--yes")).stdout).toMatch(/w1: .*status: terminated/s);
  expectUnchanged();
  stack.edit("w1", { status: "terminated" });
  expect([(await destroy("--yes")).code, read("destroyed")]).toEqual([0, "prod\n"]);
});

it("keeps the resources if a host fails after the plan, and goes on from there", async () => {
  meanwhile = () => void stack.hosts.faults.set("w1", "off");
  const { code, stdout, stderr } = await destroy("--yes");
  expect([code, installed(), read("destroyed")]).toEqual([1, ["w1"], ""]);
  expect(stderr).toContain("the stack is only partly destroyed");
  expect(stdout).toMatch(
    /1\. Make w1 reachable.*go on:\s+npx fleet destroy\n.*keep the fleet:.*fleet up\n$/s,
  );
  meanwhile = () => undefined;
  stack.hosts.faults.delete("w1");
  expect([(await destroy("--yes")).code, installed()]).toEqual([0, []]);
});

it("repeats a failed last step although the uninstall has ended the logins", async () => {
  write("busy", "");
  expect((await destroy("--yes")).code).toBe(1);
  rmSync(join(folder, "busy"));
  for (const name of HOSTS) stack.hosts.faults.set(name, "off");
  expect([(await destroy("--yes")).code, read("destroyed")]).toEqual([0, "prod\nprod\n"]);
});

it("does not take a host for clean that the first attempt has skipped", async () => {
  write("busy", "");
  stack.edit("w1", { status: "stopped" });
  expect((await destroy("--yes")).code).toBe(1);
  rmSync(join(folder, "busy"));
  stack.edit("w1", { status: "ready" });
  train();
  expect([(await destroy("--yes")).code, read("destroyed")]).toEqual([1, "prod\n"]);
  expect([(await destroy("--yes", "--end-jobs")).code, installed()]).toEqual([0, []]);
});

it("keeps its flags in the commands that it prints", async () => {
  train();
  expect((await destroy("--yes", "--allow-cut-off")).stdout).toContain(
    "npx fleet destroy --wait-for-jobs --allow-cut-off\n",
  );
  meanwhile = () => void stack.hosts.faults.set("w1", "off");
  expect((await destroy("--yes", "--wait-for-jobs", "--stack", "prod")).stdout).toContain(
    "npx fleet destroy --wait-for-jobs --stack prod\n",
  );
});

describe("with Macs whose sudo needs a password, of which h1 leads", () => {
  const MACS = ["h1", "h2"];
  const run = jest.mocked(foreground);
  /** Returns the `fleet` commands that were started. */
  const started = () => run.mock.calls.map(([words]) => words.slice(2, -2).join(" "));
  let trainer: string | undefined;

  beforeEach(async () => {
    const { hosts } = stack;
    trainer = undefined;
    for (const name of MACS) stack.edit(name, { p2p_managed: "installer", supervisor: "launchd" });
    hosts.moreFacts = (name) => ({
      ...(MACS.includes(name) && { init: "launchd" }),
      ...(name === trainer && { runningJobs: [TRAINING] }),
    });
    const logIn = hosts.run.bind(hosts);
    hosts.run = async (...given) => {
      const result = await logIn(...given);
      return result.ok ? { ...result, code: SUDO_REFUSED } : result;
    };
    await stack.up();
    saveState();
    run.mockClear();
  });

  it("uninstalls them while the stack has their folders, and the leader last", async () => {
    run.mockResolvedValueOnce(255);
    expect([(await destroy("--yes")).code, started()]).toEqual([1, ["install h2 --uninstall"]]);
    expectUnchanged();
    run.mockClear().mockResolvedValueOnce(0).mockResolvedValueOnce(0);
    const { code, stdout } = await destroy("--yes");
    expect([code, read("destroyed")]).toEqual([0, "prod\n"]);
    expect(started().slice(0, 2)).toEqual(["install h2 --uninstall", "install h1 --uninstall"]);
    expect(stdout).toMatch(/h1: uninstall by its installer.*This stays:(?!.*h1)/s);
  });

  it("asks them in a repeat, and names only one that still has our software", async () => {
    run.mockResolvedValueOnce(0).mockResolvedValueOnce(0);
    await destroy("--yes");
    await stack.hosts.host("h1").run("activate", { state: "absent", node: "h1" });
    expect((await destroy("--yes")).stdout).toMatch(/^Nothing to.*whatever runs on h2 \(/s);
  });

  it("changes nothing while one is asleep, unless it is marked as gone", async () => {
    stack.hosts.faults.set("h2", "off");
    const { code, stdout } = await destroy("--yes");
    expect([code, started()]).toEqual([1, []]);
    expect(stdout).toMatch(/cannot be uninstalled now:\n {2}h2: /);
    expectUnchanged();
    stack.edit("h2", { status: "terminated" });
    run.mockResolvedValueOnce(0);
    expect([(await destroy("--yes")).code, started()[0]]).toEqual([0, "install h1 --uninstall"]);
  });

  it("stops waiting after a day, and ends no job", async () => {
    trainer = "w1";
    run.mockResolvedValueOnce(3);
    const { code, stdout, stderr } = await destroy("--yes", "--wait-for-jobs");
    expect([code, started()]).toEqual([1, ["drain h3 w1 --yes --timeout 86400"]]);
    expect(stderr).toContain("jobs still run after a day; no job was ended");
    expect(stdout).toMatch(/1\. To wait again:\s+npx fleet destroy --wait-for-jobs\n/);
    expectUnchanged();
  });

  it("ends the drains in its way to keep the fleet, also in a repeat", async () => {
    const keep =
      /keep the fleet:\s+pulumi config set .* npx fleet up; npx fleet drain (.*) --end\n$/;
    trainer = "w1";
    ["drain", ...MACS].forEach(() => run.mockResolvedValueOnce(0));
    meanwhile = () => void stack.hosts.faults.set("w1", "off");
    expect(keep.exec((await destroy("--yes", "--wait-for-jobs")).stdout)?.[1]).toBe("h3 w1");
    for (const name of MACS)
      await stack.hosts.host(name).run("activate", { state: "absent", node: name });
    stack.hosts.faults.clear();
    expect(keep.exec((await destroy("--yes", "--wait-for-jobs")).stdout)?.[1]).toBe("w1");
  });

  it("drains the workers, and keeps the leader until their jobs have ended", async () => {
    trainer = "w1";
    run.mockResolvedValueOnce(130);
    const stopped = await destroy("--yes", "--wait-for-jobs");
    expect([stopped.code, started()]).toEqual([1, ["drain h3 w1 --yes --timeout 86400"]]);
    expect(stopped.stdout).toMatch(/w1: uninstalled once the job has ended.*the leader stays/);
    expect(stopped.stdout).toContain("npx fleet drain h3 w1 --end");
    run.mockResolvedValueOnce(0).mockResolvedValueOnce(1);
    expect(await destroy("--yes", "--wait-for-jobs")).toMatchObject({
      stderr: expect.stringContaining("h2 is not uninstalled"),
      stdout: expect.stringMatching(/keep the fleet:\s+npx fleet drain h3 w1 --end\n$/),
    });
    expectUnchanged();
    meanwhile = () => void (trainer = undefined);
    run.mockClear().mockResolvedValueOnce(0).mockResolvedValueOnce(0).mockResolvedValueOnce(0);
    expect((await destroy("--yes", "--wait-for-jobs")).code).toBe(0);
    expect(started().slice(0, 3)).toEqual([
      "drain h3 w1 --yes --timeout 86400",
      "install h2 --uninstall",
      "install h1 --uninstall",
    ]);
  });
});

it("goes on after a failed host, although the others no longer answer", async () => {
  meanwhile = () => void stack.hosts.faults.set("w1", "off");
  expect((await destroy("--yes")).code).toBe(1);
  meanwhile = () => undefined;
  stack.hosts.faults.clear();
  for (const name of ["h1", "h2", "h3"]) stack.hosts.faults.set(name, "off");
  expect([(await destroy("--yes")).code, installed()]).toEqual([0, []]);
});

it("refuses if it cannot tell the stack, and destroys the voters' stack last", async () => {
  write("Pulumi.rentals.yaml", "config:\n  p2p:shard: { voters: prod }\n");
  expect((await destroy("--yes")).stderr).toContain("the project has several (prod, rentals)");
  write(FILE, `${SETTINGS}  p2p:shard: { stacks: { rentals: w* } }\n`);
  saveState("rentals");
  expect(await destroy("--yes", "--stack", "prod")).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("npx fleet destroy --stack rentals"),
  });
  expect([read("destroyed"), installed()]).toEqual(["", HOSTS]);
});

it("asks for no quorum in the recap of an uninstall", async () => {
  stack.settings["state"] = "absent";
  expect((await stack.preview()).said).toContain("Voters: none are needed");
  stack.hosts.faults.set("h3", "off");
  expect((await stack.up()).said).toContain("Voters: none are needed");
});
