import { type Device } from "../../../../components/features/tailnet/api";
import { otherTailnetWarnings } from "../../../../components/features/tailnet/otherTailnets";
import { type Facts } from "../../../../components/host/facts";

const device = (nodeId: string, name: string): Device => ({
  id: `1${nodeId}`,
  nodeId,
  name,
  hostname: "",
  addresses: [],
  tags: [],
});
const joined = (nodeId: string, name: string | null, backend = "Running") =>
  ({ tailnet: { nodeId, name, backend } }) as Facts;
const warnings = (hosts: Record<string, Facts | undefined>, devices: readonly Device[]) =>
  otherTailnetWarnings(new Map(Object.entries(hosts)), devices);

const OURS = [device("nA", "a.fleet.ts.net"), device("nB", "b.fleet.ts.net")];

describe("otherTailnetWarnings", () => {
  it("is empty for listed devices, whatever their names, and for those that have just joined", () => {
    const hosts = {
      a: joined("nA", "a.fleet.ts.net"),
      b: joined("nB", "b.renamed.ts.net"),
      old: joined("1nA", "a.renamed.ts.net"),
      fresh: joined("nC", "c.fleet.ts.net"),
    };
    expect(warnings(hosts, OURS)).toEqual([]);
  });

  it("is empty for hosts in no tailnet, and for unknown ones", () => {
    const hosts = {
      away: undefined,
      none: { tailnet: null } as Facts,
      bare: joined("nX", null),
      out: joined("nX", "x.else.ts.net", "NeedsLogin"),
      odd: joined("nX", "x"),
    };
    expect(warnings(hosts, OURS)).toEqual([]);
  });

  it("names hosts in another tailnet once per tailnet", () => {
    const hosts = {
      a: joined("nA", "a.fleet.ts.net"),
      x: joined("nX", "x.else.ts.net"),
      y: joined("nY", "y.else.ts.net"),
      z: joined("nZ", "z.more.ts.net"),
    };
    expect(warnings(hosts, OURS)).toEqual([
      "tailnet: x, y are in else.ts.net, and the credentials are for another tailnet (fleet.ts.net): its policy and its keys do not apply to these hosts; log out there (tailscale logout), and the next up joins them",
      "tailnet: z is in more.ts.net, and the credentials are for another tailnet (fleet.ts.net): its policy and its keys do not apply to these hosts; log out there (tailscale logout), and the next up joins them",
    ]);
    expect(warnings({ x: joined("nX", "x.else.ts.net") }, [])[0]).toContain(
      "another tailnet (which has no device)",
    );
  });
});
