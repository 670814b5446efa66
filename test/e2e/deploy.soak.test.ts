/** Further runs of `fleet deploy` on the real CLI with simulated hosts. */

import { commandsToRun } from "../docs/commandsToRun";
import { SourceStack } from "./sourceStack";

let stack: SourceStack;

beforeEach(async () => void (stack = await SourceStack.start()), 900_000);
afterEach(() => stack.close());

it("shows the plan of each documented command, and changes nothing", async () => {
  stack.repository.commit("Second", "trial");
  const before = stack.settingsText();
  const names = { BRANCH: "trial", COMMIT: "trial", REF: "trial", "gpu-7": "g1" };
  for (const [, ...words] of commandsToRun("fleet", "deploy", names))
    expect(await stack.command(...words, "--stack", "lab")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("nothing was changed; --yes carries out the plan"),
    });
  expect(stack.settingsText()).toBe(before);
});

it("confirms the old pin after a bad commit, also with an encrypted repository", async () => {
  stack.repository.commit("Second");
  const address = ["--path", "p2p:source.repository", stack.repository.folder];
  await stack.pulumi("config", "set", "--secret", ...address);
  const before = stack.settingsText();
  expect(before).toContain("secure:");
  stack.simulated.faults.set("g1", "bad release");
  expect(await stack.command("deploy", "--yes", "--stack", "lab")).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("again, and automatic repair goes on"),
  });
  expect(stack.settingsText()).toBe(before);
  const words = ["preview", "--stack", "lab", "--expect-no-changes"];
  expect(await stack.command(...words)).toMatchObject({ code: 0 });
});
