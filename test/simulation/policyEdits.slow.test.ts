/** An admin takes a rule out of the tailnet's policy while a run has a change of its own to write. */

import { TailnetApi } from "../../components/features/tailnet/api";
import { TailnetApiError } from "../../components/features/tailnet/http";
import { withoutWaiting } from "./stack";
import { runCommand } from "./walk/commands";
import { type Fleet, World } from "./walk/world";

jest.mock("../../components/host/sshConnector");
withoutWaiting();

let world: World;
let prod: Fleet;

const up = async () => (await runCommand(world, { verb: "up", stack: "prod" })).outputs?.recap;
const edit = (from: string, to: string) => {
  world.tailnet.policy = world.tailnet.policy.replace(from, to);
};
const takeRuleAway = () => edit("tcp:631", "tcp:632");

beforeEach(async () => {
  world = new World(["tailnet"]);
  prod = world.addFleet("prod", "h1");
  await world.start();
  world.turnServicesOn(prod);
  prod.voters = ["h1", "h2", "h3"];
  for (const name of prod.voters) world.addHost(prod, name, { provider: "hetzner" });
  await up();
  world.addHost(prod, "w1", { provider: "lambda" });
});
afterEach(() => world.close());

function duringProbe(happen: () => void): void {
  const probe = prod.hosts.probe.bind(prod.hosts);
  jest.spyOn(prod.hosts, "probe").mockImplementationOnce((...given) => {
    happen();
    return probe(...given);
  });
}

function expectBothChanges(): void {
  expect(world.tailnet.policy).toContain("tcp:632");
  expect(world.tailnet.policy).toContain("tag:lambda-nodes");
}

it("merges into an edit that is made during the probe", async () => {
  duringProbe(takeRuleAway);
  expect((await up())?.light).toBe("green");
  expectBothChanges();
});

it("reviews the edited policy again, and holds one that fails the fleet's tests", async () => {
  duringProbe(() => edit("tcp:631", 'tcp:632"]}, {"src": ["*"], "dst": ["*"], "ip": ["*'));
  expect((await up())?.reasons.join()).toContain("would fail the fleet's tests");
  expect(world.tailnet.policy).not.toContain("tag:lambda-nodes");
});

it.each<[string, () => void]>([
  [
    "the edit comes after the merge",
    () => {
      jest.spyOn(TailnetApi.prototype, "isPolicyExternal").mockImplementation(() => {
        if (world.tailnet.policy.includes("tcp:632")) edit("tcp:632", "tcp:633");
        return Promise.resolve(false);
      });
      duringProbe(takeRuleAway);
    },
  ],
  [
    "the policy cannot be read again",
    () =>
      duringProbe(() => {
        edit("tcp:631", "tcp:633");
        const failure = new TailnetApiError("the Tailscale API does not answer", 503);
        jest.spyOn(TailnetApi.prototype, "policy").mockRejectedValueOnce(failure);
      }),
  ],
])("leaves the policy to the next run if %s", async (_, arrange) => {
  arrange();
  const recap = await up();
  expect(recap?.conditions?.map(({ code }) => code)).toContain("tailnet-policy-edited");
  expect(world.tailnet.policy).toContain("tcp:633");
  expect(world.tailnet.policy).not.toContain("tag:lambda-nodes");
  expect((await up())?.light).toBe("green");
  expect(world.tailnet.policy).toMatch(/tcp:633[^]*tag:lambda-nodes|tag:lambda-nodes[^]*tcp:633/);
});
