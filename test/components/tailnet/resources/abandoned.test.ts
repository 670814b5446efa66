import * as pulumi from "@pulumi/pulumi";
import { TailnetApiError } from "../../../../components/tailnet/http";
import { deleteAbandonedDevices } from "../../../../components/tailnet/resources/abandoned";
import { planOf } from "../../identity/fleet";

const mockApi = { devices: jest.fn(), deleteDevice: jest.fn() };
jest.mock("../../../../components/tailnet/resources/settings", () => ({
  tailnetApi: async () => mockApi,
}));

const KNOWN = { addresses: ["100.64.0.2"], tag: "tag:hetzner-nodes" };
let warnings: string[];

beforeEach(() => {
  warnings = [];
  jest.spyOn(pulumi.log, "warn").mockImplementation(async (text) => void warnings.push(text));
  const device = { nodeId: "n1", hostname: "w1", addresses: KNOWN.addresses, tags: [KNOWN.tag] };
  mockApi.devices.mockReset().mockResolvedValue([device]);
  mockApi.deleteDevice.mockReset();
});
afterEach(() => jest.restoreAllMocks());

/** A run in which w1 is not contacted. @param entry null: it is dropped */
function run(
  entry: object | null,
  { host = {}, tailnet = {} } = {},
  when: "now" | "later" = "now",
) {
  const w1 = { provider: "hetzner", tailnet: { addresses: KNOWN.addresses }, ...host };
  const start = {
    config: {},
    plan: planOf({ w1: entry }),
    previous: { hosts: { w1 }, devices: {}, tailnet },
  };
  return deleteAbandonedDevices(start as never, { tasks: new Map() } as never, () => when);
}

it("deletes the device of a retired host that does not answer", async () => {
  expect(await run({ status: "retired" }, { tailnet: { sshHosts: ["w1"] } })).toEqual({});
  expect([mockApi.deleteDevice.mock.calls, warnings]).toEqual([[["n1"]], []]);
});

it("remembers a device for a later run, which deletes it", async () => {
  expect(await run(null, {}, "later")).toEqual({ w1: KNOWN });
  mockApi.devices.mockRejectedValueOnce(new TailnetApiError("the API is down", 503));
  const leftDevices = await run(null);
  expect([mockApi.deleteDevice.mock.calls, warnings]).toEqual([
    [],
    [expect.stringContaining("the API is down")],
  ]);
  expect(await run(null, { host: { tailnet: null }, tailnet: { leftDevices } })).toEqual({});
  expect(mockApi.deleteDevice.mock.calls).toEqual([["n1"]]);
});

it.each([
  [{ tailnet: { sshHosts: ["w1"] } }, "SSH goes through it"],
  [{ host: { machine: { tailnet: { ours: false, backend: "Running" } } } }, "its own tailscaled"],
])("keeps the device of a dropped host with %j, and says why", async (previous, why) => {
  await run(null, previous);
  expect([mockApi.deleteDevice.mock.calls, warnings]).toEqual([[], [expect.stringContaining(why)]]);
});
