import { type Facts } from "../../../components/host/facts";
import { type Device } from "../../../components/tailnet/api";
import { expiryWarnings } from "../../../components/tailnet/expiry";

const NOW = new Date("2026-11-22T07:00:00Z");
const factsOf = (nodeId: string) => ({ tailnet: { nodeId } }) as unknown as Facts;
const device = (id: string, more: Partial<Device>): Device => ({
  ...{ id, nodeId: `n${id}`, name: "", hostname: "", addresses: [], tags: [] },
  ...more,
});

describe("expiryWarnings", () => {
  const hosts = new Map([
    ["gpu-7", factsOf("n7")],
    ["gpu-8", factsOf("n8")],
    ["gpu-9", undefined],
  ]);

  it("names hosts whose key expires within two weeks, with the date", () => {
    const devices = [
      device("7", { keyExpiryDisabled: false, expires: "2026-12-05T23:00:00Z" }),
      device("8", { keyExpiryDisabled: false, expires: "2026-11-20T00:00:00Z" }),
    ];
    expect(expiryWarnings(hosts, devices, NOW)).toEqual([
      expect.stringContaining("the node key of gpu-7 (2026-12-05), gpu-8 (2026-11-20) expires"),
    ]);
  });

  it.each<[string, Partial<Device>]>([
    ["lapses later", { keyExpiryDisabled: false, expires: "2027-05-20T00:00:00Z" }],
    ["never lapses", { keyExpiryDisabled: true, expires: "2026-11-23T00:00:00Z" }],
    [
      "has no end, as the API writes it",
      { keyExpiryDisabled: true, expires: "0001-01-01T00:00:00Z" },
    ],
    ["is not told", {}],
  ])("ignores one that %s", (_, more) => {
    expect(expiryWarnings(hosts, [device("7", more)], NOW)).toEqual([]);
  });

  it("ignores devices that belong to no host", () => {
    const other = device("5", { keyExpiryDisabled: false, expires: "2026-11-23T00:00:00Z" });
    expect(expiryWarnings(hosts, [other], NOW)).toEqual([]);
  });
});
