import { readShardSettings } from "../../../../components/fleet/run/shard/sharedSettings";
import {
  readSettings,
  type SettingsSource,
} from "../../../../components/fleet/settings/fleetSettings";

const source = (values: Readonly<Record<string, unknown>>): SettingsSource => ({
  names: Object.keys(values),
  get(name) {
    const value = values[name];
    return value === undefined || typeof value === "string" ? value : JSON.stringify(value);
  },
});

const TAILNET = {
  version: "1.98.3",
  sha256: { x86_64: "a".repeat(64) },
  classes: { "vast-nodes": {} },
};
const VOTERS = {
  shard: { stacks: { "prod-2": "" } },
  tailnet: TAILNET,
  identitySecret: "[secret]",
  slackWebhook: "[secret]",
  maxParallel: "3",
  inventoryCopy: "whole",
};
const part = (own: Readonly<Record<string, unknown>>, voters: object = VOTERS) =>
  readShardSettings(source({ shard: { voters: "prod" }, ...own }), source({ ...voters }), "prod");

describe("p2p:shard", () => {
  const read = (shard: unknown) => readSettings(source({ shard }));

  it("is off where nothing is set", () => {
    expect([read({}).settings.shard, read("").settings.shard]).toEqual([null, null]);
  });

  it("accepts host patterns, or none for an equal share", () => {
    const { settings, mistakes } = read({ stacks: { a: "vast-*, h1", b: null, c: ["x"] } });
    expect([settings.shard, mistakes]).toEqual([
      { stacks: { a: ["vast-*", "h1"], b: [], c: ["x"] }, voters: null },
      [],
    ]);
  });

  it.each([
    [{ stacks: { a: "" }, voters: "prod" }, /^p2p:shard: expected either stacks .* or voters/],
    [{ stacks: {} }, /^p2p:shard: expected either stacks/],
    [{ voters: "org/p2p/prod" }, /^p2p:shard\.voters: expected the name of a stack/],
    [{ stack: {} }, /did you mean "stacks"/],
  ])("rejects %j", (shard, mistake) => {
    expect(read(shard).mistakes).toEqual([expect.stringMatching(mistake)]);
  });
});

describe("readShardSettings", () => {
  it("reads shared settings from the voters' stack, and keeps those of its own runs", () => {
    const { settings, mistakes, missing } = part({ maxParallel: "20", inventory: "other.yaml" });
    expect([mistakes, missing]).toEqual([[], []]);
    expect(settings).toMatchObject({
      maxParallel: 20,
      inventory: "other.yaml",
      inventoryCopy: "whole",
      shard: { voters: "prod", stacks: { "prod-2": [] } },
    });
    // The secret is set, so nodes have forwarders in both stacks.
    expect(settings.paths).toEqual(readSettings(source(VOTERS)).settings.paths);
    expect(settings.paths).not.toBeNull();
  });

  it("leaves settings that a fleet has once to the voters' stack", () => {
    expect(readSettings(source(VOTERS)).settings.tailnet).toMatchObject({
      policy: { manage: true },
      classes: { "vast-nodes": {} },
    });
    expect(part({}).settings.tailnet).toMatchObject({
      version: "1.98.3",
      policy: { manage: false },
      dns: null,
      classes: {},
    });
  });

  it("rejects a different value of a shared setting, and accepts the same or the default", () => {
    expect(part({ inventoryCopy: "whole", tailnet: TAILNET, firewall: "on" }).mistakes).toEqual([]);
    expect(part({ inventoryCopy: "none" }).mistakes).toEqual([
      "p2p:inventoryCopy: differs from its value in the stack prod, which sets it for the whole fleet: remove it from this stack",
    ]);
  });

  it("rejects a voters' stack without p2p:shard.stacks", () => {
    expect(part({}, {}).mistakes).toEqual([
      "p2p:shard.voters: the stack prod has no p2p:shard.stacks",
    ]);
  });
});
