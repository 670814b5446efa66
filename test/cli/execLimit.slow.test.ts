/** `fleet exec --json` names the output that it cannot keep. */

import { fleet } from "./inProcess";
import { MockFleet } from "./mockFleet";

const hosts = new MockFleet();
afterAll(() => hosts.close());

it("prints 50 MB of a host's output, says how much it has cut, and fails", async () => {
  hosts.serve = (_, channel) => {
    channel.resume();
    channel.write(Buffer.alloc(50_001_234, "x"), () => {
      channel.exit(0);
      channel.end();
    });
  };
  await hosts.start();
  const words = ["exec", "--stack", "prod", "--json", "w1", "cat", "log"];
  const { code, stdout, stderr } = await fleet(words, "", hosts.folder);
  const { w1 } = (JSON.parse(stdout) as { hosts: { w1: { stdout: string; omittedBytes: number } } })
    .hosts;
  expect([code, w1.stdout.length, w1.omittedBytes]).toEqual([1, 50_000_000, 1234]);
  expect(stderr).toContain("the output of w1 is cut");
});
