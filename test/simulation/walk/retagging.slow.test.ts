/** The only host of a provider gets another provider, so its old tag has to leave the policy. */

import { TailnetApi } from "../../../components/features/tailnet/api";
import { withoutWaiting } from "../stack";
import { type Command, runCommand } from "./commands";
import { type Machine } from "./machine";
import { World } from "./world";

withoutWaiting();

let world: World;
let leader: Machine;
let worker: Machine;

const up = async (more: Partial<Command> = {}) =>
  (await runCommand(world, { verb: "up", stack: "prod", ...more })).lines.join("\n");

const admitsOldTag = () =>
  world.tailnet.reaches(
    { ...world.tailnet.laptop, tags: ["tag:vultr-nodes"] },
    leader.device,
    8779,
  );

beforeEach(async () => {
  world = new World(["tailnet"]);
  await world.start();
  const prod = world.addFleet("prod", "h1");
  world.turnServicesOn(prod);
  leader = world.addHost(prod, "h1", { provider: "hetzner" });
  worker = world.addHost(prod, "w2", { provider: "vultr" });
  await up();
  prod.edit("w2", { provider: "nebius" });
});
afterEach(() => {
  jest.restoreAllMocks();
  world.close();
});

it("keeps the old tag until the login, and removes it in the run that makes it", async () => {
  expect(await up({ failing: /GET.*keys/ })).not.toContain("this access ends");
  expect([worker.device?.tags, admitsOldTag()]).toEqual([["tag:vultr-nodes"], true]);

  const redeem = jest.spyOn(world.tailnet, "redeem").mockReturnValue(undefined);
  expect(await up()).toContain("the new login of w2 is still due");
  expect(admitsOldTag()).toBe(true);

  redeem.mockRestore();
  await up();
  expect([worker.device?.tags, admitsOldTag()]).toEqual([["tag:nebius-nodes"], false]);
  const { policy } = world.tailnet;
  await up();
  expect(world.tailnet.policy).toBe(policy);
});

it.each([
  ["before", "somebody else has changed the policy"],
  ["after", "the Tailscale API answered 412"],
])("keeps an edit that is made just %s it reads the policy again", async (when, why) => {
  const { tailnet } = world;
  const edit = (now: string) => {
    if (now === when && worker.device?.tags.includes("tag:nebius-nodes"))
      tailnet.policy = tailnet.policy.replace("tcp:631", "tcp:9100");
  };
  const baseUrl = String(world.credentials["tailscale:baseUrl"]);
  const api = new TailnetApi({ baseUrl, tailnet: "-", credentials: { kind: "key", key: "key" } });
  const read = api.versionedPolicy.bind(api);
  jest.spyOn(TailnetApi.prototype, "versionedPolicy").mockImplementation(() => {
    edit("before");
    return read().finally(() => edit("after"));
  });
  expect(await up()).toContain(`the rules for tag:vultr-nodes stay until a later run: ${why}`);
  await up();
  expect(admitsOldTag()).toBe(false);
  expect(tailnet.policy).toContain("tcp:9100");
});
