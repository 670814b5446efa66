/** `fleet deploy` on the real CLI with simulated hosts. test/cli/deploy/ has its decisions. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Repository } from "../cli/deploy/repository";
import { commandsToRun } from "../docs/commandsToRun";
import { HostlessStack } from "./hostlessStack";
import { isSoak } from "./soak";

class SourceStack extends HostlessStack {
  readonly repository = new Repository(join(this.folder, "repository"));
  readonly first = this.repository.commit("First");

  static async start(): Promise<SourceStack> {
    const stack = new SourceStack(HostlessStack.makeFolder("deploy-"));
    await stack.init();
    await stack.simulateHosts();
    await stack.mustUp();
    return stack;
  }

  protected base(): Record<string, unknown> {
    return {
      "p2p:source": { repository: this.repository.folder, commit: this.first },
      "p2p:repair": true,
      // Two voters never have a vote to spare.
      "p2p:allowQuorumLoss": true,
      "p2p:voterReturnSeconds": 1,
    };
  }
}

let stack: SourceStack;
const file = () => readFileSync(join(stack.folder, "project", "Pulumi.lab.yaml"), "utf8");
const commits = () => Object.keys(stack.hosts).map((name) => stack.simulated.host(name).commit);

beforeEach(async () => void (stack = await SourceStack.start()), 900_000);
afterEach(() => stack.close());

it("ships a branch", async () => {
  const commit = stack.repository.commit("Second", "trial");
  const [before, words] = [file(), ["deploy", "trial", "--yes", "--stack", "lab"]];
  expect(await stack.command(...words)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(
      /^Plan: [^]*adds 1 commit.*\n.*Second\nExpected after up:\nFleet: green\n(Note: .*\n(  .*\n)*)*\nDeployed trial \(\w+\) to all 3 hosts/,
    ),
  });
  expect(file()).toBe(before.replace(stack.first, commit));
  expect(commits()).toEqual([commit, commit, commit]);
}, 600_000);

if (isSoak)
  it("explains a typing error in --limit in a few lines", async () => {
    const { code, stderr } = await stack.command("deploy", "--limit", "g11", "--stack", "lab");
    expect([code, stderr]).toEqual([2, expect.stringContaining("--limit matches no host")]);
    expect(stderr.split("\n").length).toBeLessThan(8);
  });

if (isSoak)
  it("shows the plan of each documented command, and changes nothing", async () => {
    stack.repository.commit("Second", "trial");
    const before = file();
    const names = { BRANCH: "trial", REF: "trial", "gpu-7": "g1" };
    for (const [, ...words] of commandsToRun("fleet", "deploy", names))
      expect(await stack.command(...words, "--stack", "lab")).toMatchObject({
        code: 1,
        stderr: expect.stringContaining("nothing was changed; --yes carries out the plan"),
      });
    expect(file()).toBe(before);
  });

if (isSoak)
  it("confirms the old pin after a bad commit, also with an encrypted repository", async () => {
    stack.repository.commit("Second");
    const address = ["--path", "p2p:source.repository", stack.repository.folder];
    await stack.pulumi("config", "set", "--secret", ...address);
    const before = file();
    expect(before).toContain("secure:");
    stack.simulated.faults.set("g1", "bad release");
    expect(await stack.command("deploy", "--yes", "--stack", "lab")).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("again, and fleet repair goes on"),
    });
    expect(file()).toBe(before);
    const words = ["preview", "--stack", "lab", "--expect-no-changes"];
    expect(await stack.command(...words)).toMatchObject({ code: 0 });
  });
