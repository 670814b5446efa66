/** Whose a device or a rule is, and what becomes of it. test/simulation/walk has whole runs. */

import { deviceOrphans, tailnetOrphans } from "../../../../../cli/shared/leftovers/tailnet";
import { TailnetPolicy } from "../../../../../components/features/tailnet/access/policy";
import { type Device, type TailnetApi } from "../../../../../components/features/tailnet/api";
import {
  fateOf,
  recordsToKeep,
} from "../../../../../components/features/tailnet/ownership/departures";
import { examineEntries } from "../../../../../components/features/tailnet/ownership/entries";
import {
  type TailnetEvidence,
  fleetMarks,
} from "../../../../../components/features/tailnet/ownership/evidence";
import {
  type KnownDeviceOptions,
  knownDevices,
} from "../../../../../components/features/tailnet/ownership/knownDevices";
import { ownerOf } from "../../../../../components/features/tailnet/ownership/owner";
import { type Revocation } from "../../../../../components/fleet/membership/revoked";
import { previousRun } from "../../../../../components/fleet/run/previousRun";
import { loadInventory } from "../../../../../hosts/inventory";
import { inventoryText } from "../../identity/fleet";

const [TAG, VOTER, STAGING] = ["tag:vast-nodes", "tag:p2p-voters", "tag:staging-vast-nodes"];
const at = (number: number) => `100.64.0.${number}`;

const device = (
  number: number,
  hostname: string,
  tags = [TAG],
  more: Partial<Device> = {},
): Device => ({
  id: `${number}`,
  nodeId: `n${number}`,
  name: `${hostname}-${number}.example.ts.net`,
  hostname,
  addresses: [at(number)],
  tags,
  connectedToControl: true,
  ...more,
});
const offlineSince = (day: number) => ({
  connectedToControl: false,
  lastSeen: `2026-11-0${day}T00:00:00Z`,
});
const grantFor = (nodes: string[]) => ({ src: nodes, dst: nodes, ip: ["tcp:8779"] });
const fleet = (nodes: string[], fleetId?: string) => ({
  fleetId,
  tagOwners: {},
  grants: [{ why: "", value: grantFor(nodes) }],
  ssh: [],
  tests: [],
  sshTests: [],
});
const having = (one: Device, login: object = { ours: true }) => ({
  release: { current: "r", good: "r" },
  tailnet: { ours: false, loggedIn: false, ...one, ...login },
});

interface Situation extends Partial<Pick<TailnetEvidence, "devices" | "fleets" | "classes">> {
  /** Keys of the entry of the rental w1; null drops it. */
  readonly w1?: object | null;
  readonly outputs?: Record<string, unknown>;
  readonly seen?: Record<string, object>;
}

function evidenceOf({ w1 = {}, outputs = {}, seen = {}, ...more }: Situation): TailnetEvidence {
  const text = inventoryText({ w1: w1 && { provider: "vast", ...w1 } });
  const { plan, fleet: inventory } = loadInventory(text, "hosts.yaml");
  if (!plan) throw new Error("no plan");
  return {
    plan,
    inventory,
    previous: previousRun(outputs),
    hostReports: new Map(Object.entries(seen)) as never,
    classes: [],
    devices: [],
    fleets: [fleet([TAG, VOTER])],
    operator: [],
    ...more,
  };
}

const OURS = { host: "w1", id: "n1", address: at(1), owner: "ours", tags: [TAG] };
const RENTAL = { ...OURS, owner: "team", tags: [], isRental: true };
const stored = (...devices: object[]) => ({ tailnet: { devices } });

/** Returns the fate of each device of the retired w1, or why it is kept. */
function fates(
  situation: Situation,
  options?: KnownDeviceOptions,
  when: Revocation = "now",
): string[] {
  const evidence = evidenceOf({ w1: { status: "retired" }, ...situation });
  return knownDevices(evidence, options)
    .map((known) => fateOf(known, when, evidence))
    .map((fate) => ("why" in fate ? fate.why : fate.kind));
}

describe("the device of a host that has left", () => {
  const box = device(1, "box", []);
  const last = { provider: "vast", tailnet: { addresses: [at(1)], tags: [] } };
  const listed = { status: "retired", tailscale_ip: at(1) };

  it.each<[string, Situation]>([
    ["it has taken another host's name", { outputs: stored(OURS), devices: [device(1, "w2")] }],
    [
      "it has a new address",
      { outputs: stored(OURS), devices: [device(9, "x", [TAG], { nodeId: "n1" })] },
    ],
    [
      "the entry has an error",
      {
        w1: { status: "retired", ssh_host: undefined },
        outputs: stored(OURS),
        devices: [device(1, "w1")],
      },
    ],
    ["the team has joined the rental", { outputs: stored(RENTAL), devices: [box] }],
    ["only its name and tag are known", { devices: [device(1, "w1")] }],
    [
      "the state is lost, but the rental answers",
      { w1: listed, seen: { w1: having(box, {}) }, devices: [box] },
    ],
    ["0.8.0 has joined it", { outputs: { hosts: { w1: last } }, devices: [device(1, "x")] }],
    [
      "0.8.0 has stored the rental's ID",
      {
        outputs: {
          hosts: { w1: last },
          tailnet: { teamDevices: { w1: { addresses: [at(1)], rentalId: "n1" } } },
        },
        devices: [box],
      },
    ],
    [
      "0.8.0 could not delete it",
      {
        w1: null,
        outputs: { tailnet: { leftDevices: { w1: { addresses: [at(1)], tag: TAG } } } },
        devices: [device(1, "x")],
      },
    ],
  ])("is deleted if %s", (_, situation) => {
    expect(fates(situation)).toEqual(["deleted"]);
    expect(fates(situation, {}, "later")).toEqual(["unchanged"]);
  });

  it.each<[string, Situation, string, KnownDeviceOptions?]>([
    [
      "staging has tagged it",
      {
        outputs: stored(RENTAL),
        devices: [device(1, "box", [STAGING])],
        fleets: [fleet([STAGING], "staging")],
      },
      "another fleet",
    ],
    [
      "staging admits it",
      { outputs: stored(RENTAL), devices: [box], fleets: [fleet([at(1)], "staging")] },
      "another fleet",
    ],
    [
      "it has a tag that nobody knows",
      { outputs: stored(RENTAL), devices: [device(1, "box", [STAGING])], fleets: [] },
      "not known",
    ],
    [
      "the rental is in another fleet",
      { outputs: stored(RENTAL), devices: [box] },
      "its own tailscaled",
      { moved: ["w1"] },
    ],
    ["only the inventory names it", { w1: listed, devices: [box] }, "its own tailscaled"],
    [
      "the host calls a person's device ours",
      { seen: { w1: having(box) }, devices: [box] },
      "not known",
    ],
    ["no run can have joined it", { devices: [device(1, "w1")], fleets: [] }, "not known"],
    [
      "an earlier run has left it there",
      { devices: [device(1, "w1")] },
      "not known",
      { leftEarlier: ["w1"] },
    ],
    [
      "SSH to the dropped host needs it",
      {
        w1: null,
        outputs: { tailnet: { devices: [OURS], sshHosts: ["w1"] } },
        devices: [device(1, "w1")],
      },
      "SSH goes through it",
    ],
  ])("is kept if %s", (...[, situation, why, options]) => {
    expect(fates(situation, options)).toEqual([expect.stringContaining(why)]);
  });

  it("is not the device of a host that stays, whatever it reports", () => {
    const other = device(1, "w2");
    const situation = {
      outputs: { hosts: { w2: last } },
      seen: { w1: having(other) },
      devices: [other],
    };
    expect(fates(situation, { loggedOut: ["w1"] })).toEqual(["unchanged"]);
  });

  it("is remembered while the API fails, and forgotten once another device has its address", () => {
    const records = (devices: Device[] | null) =>
      knownDevices(evidenceOf({ w1: null, outputs: stored(RENTAL), devices })).map(
        ({ record }) => record,
      );
    expect([records(null), records([{ ...box, nodeId: "n2" }])]).toEqual([[RENTAL], []]);
  });
});

it.each([
  [true, "ours"],
  [false, "team"],
])(
  "believes a container that says whether our start script has joined it (%s)",
  (fromStartScript, owner) => {
    const one = device(1, "vast-4711");
    const evidence = evidenceOf({
      classes: ["vast-nodes"],
      devices: [one],
      seen: { w1: having(one, { fromStartScript }) },
    });
    expect(knownDevices(evidence)).toMatchObject([{ owner }]);
  },
);

it("takes neither the team's container nor a stopped host's newest device for an orphan of ours", () => {
  const devices = [
    device(1, "w1", [TAG], offlineSince(1)),
    device(2, "w1", [TAG], offlineSince(2)),
    device(3, "vast-0a1b2c3d4e5f", [TAG], offlineSince(1)),
  ];
  // The run that has joined the second device was killed.
  const evidence = evidenceOf({
    w1: { status: "stopped", tailscale_ip: at(1) },
    classes: ["vast-nodes"],
    outputs: stored(OURS),
    devices,
  });
  const scope = {
    ...fleetMarks(evidence),
    known: knownDevices(evidence),
    hosts: new Map([["w1", at(1)]]),
    managed: new Set<string>(),
    now: new Date("2026-12-01"),
  };
  expect(deviceOrphans(devices, scope).map(({ id, isOurs }) => [id, isOurs])).toEqual([
    ["n1", true],
    ["n3", false],
  ]);
});

describe("fleet orphans", () => {
  const [named, box] = [
    device(1, "w1", [TAG], offlineSince(1)),
    device(1, "box", [], offlineSince(1)),
  ];
  const retired = { status: "retired" };

  async function isRemovable(w1: object | null, one: Device, tailnet: object) {
    const { plan, inventory } = evidenceOf({ w1 });
    const api: Partial<TailnetApi> = {
      devices: () => Promise.resolve([one]),
      authKeys: () => Promise.resolve([]),
      policy: () =>
        Promise.resolve(`{"grants": [\n// p2p-fleet: nodes\n${JSON.stringify(grantFor([TAG]))}]}`),
    };
    const outputs = { tailnet: { policy: { foreign: "", base: null }, ...tailnet } };
    const stack = { outputs, names: [], managed: new Set() };
    const search = { stack, settings: {}, fleet: inventory, plan, now: new Date("2026-12-01") };
    return (await tailnetOrphans(api as TailnetApi, search as never))[0]?.isOurs;
  }

  it.each([
    ["the team's device in a rental", box, { devices: [RENTAL] }],
    ["a device that SSH goes through", named, { devices: [OURS], sshHosts: ["w1"] }],
  ])(
    "removes %s if the host is retired, but not if its entry is missing",
    async (_, one, state) => {
      expect(await isRemovable(retired, one, state)).toBe(true);
      expect(await isRemovable(null, one, state)).toBe(false);
    },
  );

  it.each<[string, Situation, boolean]>([
    ["was there before the fleet", { fleets: [] }, false],
    ["was in use after the host had left", { devices: [device(1, "w1")] }, false],
    [
      "has an unknown owner in the state",
      { outputs: stored({ ...OURS, owner: "unknown" }) },
      false,
    ],
    ["was merely left behind", {}, true],
  ])("judges a retired host's namesake that %s", async (_, situation, expected) => {
    const outputs = {
      hosts: { w1: { action: "skip", state: "skipped", provider: "vast" } },
      ...situation.outputs,
    };
    const evidence = evidenceOf({ w1: retired, devices: [named], ...situation, outputs });
    const devices = recordsToKeep(knownDevices(evidence, { leftEarlier: ["w1"] }), evidence);
    expect(await isRemovable(retired, named, { devices })).toBe(expected);
  });
});

describe("the entries with the fleet's ID", () => {
  const [leader, worker] = [device(1, "h1", [VOTER]), device(2, "w1")];
  const written = { tailnet: { policy: { foreign: "", base: null } } };
  const policyFor = (...nodes: string[]) =>
    new TailnetPolicy(JSON.stringify({ grants: [grantFor(nodes)] }), "policy");
  const change = { before: policyFor(TAG, VOTER), after: policyFor(VOTER), changed: new Map() };

  it.each<[string, string, Situation]>([
    [
      "ours",
      "the state is lost, and a host was dropped",
      { devices: [leader, worker, device(3, "w9")], seen: { h1: having(leader) } },
    ],
    [
      "ours",
      "the state is lost, and the leader is a Mac, which reports no device",
      {
        devices: [leader, worker],
        seen: { h1: { release: {}, init: "launchd", tailnet: null }, w1: having(worker) },
      },
    ],
    [
      "ours",
      "only a stray device loses access",
      { outputs: written, devices: [leader, device(3, "w9")] },
    ],
    [
      "other-stack",
      "machines with the same names have none of the devices",
      { devices: [leader, worker], seen: { h1: { release: {} }, w1: { release: {} } } },
    ],
    [
      "other-stack",
      "a copy has borrowed one worker",
      { devices: [leader, worker], seen: { h1: { release: {} }, w1: having(worker) } },
    ],
    [
      "other-stack",
      "they admit only strangers, who lose nothing yet",
      { devices: [device(5, "box", [])], fleets: [fleet([at(5)])] },
    ],
    [
      "other-stack",
      "another fleet has taken them over",
      { w1: null, outputs: written, devices: [device(5, "h7", [VOTER]), device(6, "c8")] },
    ],
    [
      "ours",
      "the last rental retires beside a stray voter and the team's container",
      {
        w1: { status: "retired" },
        outputs: written,
        devices: [device(5, "h7", [VOTER]), device(6, "c8")],
      },
    ],
    ["unknown", "the names match, but no host answers", { devices: [leader, worker] }],
    ["unknown", "the devices cannot be read", { devices: null }],
  ])("are %s if %s", (owner, _, situation) => {
    const evidence = evidenceOf(situation);
    expect(ownerOf(examineEntries(evidence, true, change), fleetMarks(evidence))).toBe(owner);
  });
});
