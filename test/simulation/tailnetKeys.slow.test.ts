import { TailnetApi } from "../../components/features/tailnet/api";
import { TailnetApiError } from "../../components/features/tailnet/http";
import { type TailnetState } from "../../components/fleet/state/tailnet";
import { OwnTailnet } from "./ownTailnet";
import { type SimulatedRun, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

const inDays = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString();

let tailnet: OwnTailnet;
beforeEach(async () => void (tailnet = await new OwnTailnet().start()));
afterEach(() => tailnet.close());

describe("a node key that expires", () => {
  const expires = inDays(3);
  const named = `node key of h1 expires on ${expires.slice(0, 10)}`;
  function asMac(entry = {}): void {
    tailnet.stack.edit("h1", { supervisor: "launchd", ...entry });
    tailnet.reports["h1"] = () => ({ init: "launchd", tailnet: null, ownTailscaled: null });
  }

  it.each<[string, () => unknown]>([
    ["a Mac", () => asMac()],
    ["a self-managed Mac", () => asMac({ p2p_managed: false })],
    ["a host that does not answer", () => tailnet.stack.hosts.faults.set("h1", "off")],
  ])("is named for %s", async (_, change) => {
    Object.assign(tailnet.device("h1"), { expires, keyExpiryDisabled: false });
    change();
    tailnet.manage();
    const { said } = await tailnet.stack.preview();
    expect(said).toContain(named);
    expect(said).not.toContain("cannot be read");
  });

  it("is named without p2p:tailnet, or said to be unknown", async () => {
    tailnet.reports["h1"] = ({ tailnet: own }) => ({
      tailnet: own && { ...own, keyExpiry: expires },
    });
    expect((await tailnet.stack.preview()).said).toContain(named);
    asMac();
    expect((await tailnet.stack.preview()).said).toContain("node key of h1 cannot be read");
  });
});

it("names an expired API key in the recap, and leaves a device to the next run", async () => {
  const { stack } = tailnet;
  tailnet.manage({ tagHosts: "c4" });
  await tailnet.up();
  await tailnet.up();
  stack.edit("c4", { status: "terminated" });
  const refusal = new TailnetApiError("the Tailscale API refuses the credentials (401)", 401);
  for (const call of ["policy", "allDevices", "devices", "allowsKeys"] as const)
    jest.spyOn(TailnetApi.prototype, call).mockRejectedValue(refusal);
  const { recap } = await stack.up();
  expect(recap).toMatchObject({ light: "yellow", reasons: [refusal.message] });
  expect(recap.notices?.join()).toContain("until a run can delete them: c4");
  expect(recap.notices?.join()).not.toContain("admin console");
});

describe("a new generation", () => {
  const selfProvisioning = { vast: { ringrift_path: "/workspace/r/ai-service" }, generation: 0 };
  const keysOf = ({ registered }: SimulatedRun): string[] =>
    registered.filter(({ inputs }) => inputs["reusable"]).map(({ name }) => name);
  let deleteKey: jest.SpyInstance<Promise<void>, [string]>;
  let old: string[];

  // The state is that of 0.8.0, with a superseded key that is still valid.
  beforeEach(async () => {
    const { stack } = tailnet;
    selfProvisioning.generation = 3;
    const secrets = { identitySecret: "s".repeat(40), clusterToken: "t".repeat(40) };
    Object.assign(stack.settings, secrets, { source: sourceAt(1), selfProvisioning });
    tailnet.manage({ classes: { "vast-nodes": { days: 90 } } });
    const generation = inDays(-70).slice(0, 10);
    old = [`vast-nodes-${generation}`, ...keysOf(await tailnet.up())];
    const state = stack.outputs["tailnet"] as TailnetState;
    const superseded = { class: "vast-nodes", generation, id: `${old[0]}-id`, expires: inDays(20) };
    const classKeys = [superseded, ...state.classKeys];
    stack.outputs["tailnet"] = { ...state, classKeys, startGeneration: undefined };
    deleteKey = jest.spyOn(TailnetApi.prototype, "deleteKey");
  });

  it("revokes all start keys once, also while the policy is held", async () => {
    const { policy } = tailnet;
    tailnet.policy = policy.replace('"grants": [', '$&{"src":["*"],"dst":["*"],"ip":["22"]},');
    selfProvisioning.generation = 4;
    expect((await tailnet.stack.preview()).said).toContain("the new generation revokes");
    expect(deleteKey).not.toHaveBeenCalled();
    const run = await tailnet.up();
    expect(run.recap.conditions?.map(({ code }) => code)).toContain("tailnet-policy-held");
    const revoked = old.map((name) => `${name}-id`);
    // Under this policy a rental would reach people's SSH, so no key replaces them yet.
    expect([keysOf(run), deleteKey.mock.calls.flat()]).toEqual([[], revoked]);
    tailnet.policy = policy;
    // The held run has deleted the old key's resource, so its name is free again.
    expect(keysOf(await tailnet.up())).toEqual([old[1]]);
    expect(deleteKey.mock.calls.flat()).toEqual(revoked);
  });

  it("revokes them when self-provisioning is turned off in the same run", async () => {
    tailnet.stack.settings["selfProvisioning"] = { generation: 4, enabled: false };
    await tailnet.up();
    await tailnet.up();
    expect(deleteKey.mock.calls.flat()).toEqual(old.map((name) => `${name}-id`));
  });

  it("is not needed to revoke the keys of a removed class, which are remembered until that succeeds", async () => {
    delete tailnet.stack.settings["selfProvisioning"];
    tailnet.manage({ classes: {} });
    deleteKey.mockRejectedValueOnce(new TailnetApiError("the API is down", 503));
    expect((await tailnet.up()).recap.light).toBe("red");
    deleteKey.mockClear();
    await tailnet.up();
    expect(deleteKey.mock.calls.flat()).toEqual(old.map((name) => `${name}-id`));
    expect(tailnet.stack.outputs["tailnet"]).toMatchObject({ classKeys: [] });
  });

  it("is asked for again if the keys' generation was never recorded", async () => {
    tailnet.stack.outputs = { ...tailnet.stack.outputs, guests: undefined };
    const run = await tailnet.up();
    expect(run.said).toContain("raise it once more");
    expect([keysOf(run), deleteKey.mock.calls]).toEqual([old, []]);
    selfProvisioning.generation = 4;
    expect(keysOf(await tailnet.up())).toEqual([`${old[1]}-2`]);
  });

  it("is not assumed by the upgrade, and is tried again if the API fails", async () => {
    expect([keysOf(await tailnet.up()), deleteKey.mock.calls]).toEqual([old, []]);
    selfProvisioning.generation = 4;
    deleteKey.mockRejectedValueOnce(new TailnetApiError("the API is down", 503));
    const failed = await tailnet.up();
    expect([failed.recap.light, keysOf(failed)]).toEqual(["red", old]);
    expect(keysOf(await tailnet.up())).toEqual([`${old[1]}-2`]);
  });
});
