/** `fleet deploy` on the real CLI with simulated hosts. test/cli/deploy/ has its decisions. */

import { SourceStack } from "./sourceStack";

let stack: SourceStack;
const commits = () => Object.keys(stack.hosts).map((name) => stack.simulated.host(name).commit);

beforeAll(async () => void (stack = await SourceStack.start()), 900_000);
afterAll(() => stack.close());

it("ships a branch", async () => {
  const commit = stack.repository.commit("Second", "trial");
  const [before, words] = [stack.settingsText(), ["deploy", "trial", "--yes", "--stack", "lab"]];
  expect(await stack.command(...words)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(
      /^Plan: [^]*adds 1 commit.*\n.*Second\nExpected after up:\nFleet: green\n(Note: .*\n(  .*\n)*)*\nDeployed trial \(\w+\) to all 3 hosts/,
    ),
  });
  expect(stack.settingsText()).toBe(before.replace(stack.first, commit));
  expect(commits()).toEqual([commit, commit, commit]);
}, 600_000);

it("explains a typing error in --limit in a few lines", async () => {
  const { code, stderr } = await stack.command("deploy", "--limit", "g11", "--stack", "lab");
  expect([code, stderr]).toEqual([2, expect.stringContaining("--limit matches no host")]);
  expect(stderr.split("\n").length).toBeLessThan(8);
});
