/** `fleet restart --service` against SSH servers in this process. */

import { type OperationReport } from "../../cli/shared/restarts/results";
import { type TeamServiceFact } from "../../components/host/facts/teamServices";
import { commandsToRun } from "../docs/commandsToRun";
import { MockFleet } from "./mockFleet";

const hosts = new MockFleet();
const fleet = (...args: string[]) => hosts.run(args);

function give(host: string, condition: TeamServiceFact["condition"]): void {
  const rest = { why: "v1 leads now", exits: 0, since: null, leaderOnly: true, installed: null };
  hosts.change(host, { teamServices: { loop: { condition, wanted: true, ...rest } } });
}

beforeAll(() => hosts.start());
beforeEach(() => {
  hosts.reset();
  give("v1", "crashed");
  give("v2", "standby");
});
afterAll(() => hosts.close());

describe("fleet restart --service", () => {
  it("acts only where the service is to run", async () => {
    const { code, stdout } = await fleet("restart", "v1,v2,w1", "--service=loop", "-y", "--json");
    expect((JSON.parse(stdout) as OperationReport).hosts).toEqual([
      { host: "v1", outcome: "done", detail: "restarted loop" },
      { host: "v2", outcome: "unchanged", detail: "loop stays stopped: v1 leads now" },
      { host: "w1", outcome: "unchanged", detail: "it has no service loop" },
    ]);
    expect([code, hosts.calls]).toEqual([0, ["v1 restart"]]);
  });

  it.each([
    [["restart", "v1", "--service", "loop"], 1, "nothing was changed"],
    [["restart", "v1", "--service", "lopo", "--yes"], 2, "They have: loop"],
    [["restart", "v1", "--service", "", "--yes"], 2, "none of these hosts has"],
    [["logs", "v1", "--service", "a b"], 2, "lower case letters"],
  ])("does nothing for %j", async (args, status, message) => {
    const { code, stderr } = await fleet(...args);
    expect([code, stderr, hosts.calls]).toEqual([status, expect.stringContaining(message), []]);
  });

  it("runs as documented", async () => {
    const commands = commandsToRun("fleet", "restart", { HOST: "v1", NAME: "loop" });
    const ours = commands.filter((words) => words.includes("--service"));
    expect(ours).not.toEqual([]);
    for (const [, ...words] of ours) expect(await fleet(...words, "-y")).toMatchObject({ code: 0 });
  });
});
