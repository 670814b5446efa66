import { renewalNotices } from "../../../../components/features/credentials/renewals/notice";
import { type Device } from "../../../../components/features/tailnet/api";
import { expiringNodeKeys } from "../../../../components/features/tailnet/expiry";
import { type Facts } from "../../../../components/host/facts";

const NOW = "2026-11-22T07:00:00Z";
const noticesOf = (...given: Parameters<typeof expiringNodeKeys>): string[] =>
  renewalNotices(expiringNodeKeys(...given), NOW).map(({ reason }) => reason);
const factsOf = (nodeId: string) => ({ tailnet: { nodeId } }) as unknown as Facts;
const device = (id: string, more: Partial<Device>): Device => ({
  id,
  nodeId: `n${id}`,
  name: "",
  hostname: "",
  addresses: [],
  tags: [],
  ...more,
});

describe("the recap", () => {
  const hosts = new Map([
    ["gpu-7", factsOf("n7")],
    ["gpu-8", factsOf("n8")],
    ["gpu-9", undefined],
  ]);

  it("names hosts whose key expires within 30 days, with the date", () => {
    const devices = [
      device("7", { keyExpiryDisabled: false, expires: "2026-12-21T23:00:00Z" }),
      device("8", { keyExpiryDisabled: false, expires: "2026-11-20T00:00:00Z" }),
    ];
    expect(noticesOf(hosts, devices)).toEqual([
      expect.stringContaining("node key of gpu-7 expires on 2026-12-21"),
      expect.stringContaining("node key of gpu-8 expired on 2026-11-20"),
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
    expect(noticesOf(hosts, [device("7", more)])).toEqual([]);
  });

  it("ignores devices that belong to no host", () => {
    const other = device("5", { keyExpiryDisabled: false, expires: "2026-11-23T00:00:00Z" });
    expect(noticesOf(hosts, [other])).toEqual([]);
  });
});
