import {
  dnsDifferences,
  keptDnsNote,
  type LiveDns,
  planDns,
} from "../../../../components/features/tailnet/dns";
import { type DnsSettings } from "../../../../components/fleet/state/tailnet";

const WISH: DnsSettings = {
  magicDns: true,
  nameservers: ["192.0.2.53"],
  searchPaths: [],
  overrideLocalDns: false,
};
const EDITED = { ...WISH, nameservers: ["192.0.2.99"], magicDns: false };
const NOW = "2026-11-22T07:00:00.000Z";

describe("dnsDifferences", () => {
  it("names each setting that was changed by hand", () => {
    expect(dnsDifferences(WISH, EDITED)).toEqual([
      "magicDns false → true",
      "nameservers 192.0.2.99 → 192.0.2.53",
    ]);
    expect(dnsDifferences(WISH, { ...WISH, nameservers: [] })).toEqual([
      "nameservers none → 192.0.2.53",
    ]);
    expect(dnsDifferences(WISH, WISH)).toEqual([]);
  });

  it("treats a different spelling of the same value as equal", () => {
    const wish = {
      ...WISH,
      nameservers: ["2001:DB8:0::53", "192.0.2.53", "192.0.2.53"],
      searchPaths: ["Example.COM."],
    };
    const live = {
      ...WISH,
      nameservers: ["2001:db8::53", "192.0.2.53"],
      searchPaths: ["example.com"],
    };
    expect(dnsDifferences(wish, live)).toEqual([]);
  });
});

const live = (settings: DnsSettings, more: Partial<LiveDns> = {}): LiveDns => ({
  ...settings,
  splitDns: {},
  withExitNode: [],
  ...more,
});

describe("planDns", () => {
  const last = { generation: "g1", wish: WISH };
  const WRITTEN = "20261122T070000000Z";

  it.each([
    ["is made the first time", live(EDITED), null, "", false],
    ["stays as it was left", live(WISH), last, "g1", true],
    ["is made anew after an edit by hand", live(EDITED), last, WRITTEN, false],
    ["changes with the wish", live(EDITED), { ...last, wish: EDITED }, "g1", false],
    [
      "takes the new wish that somebody has set by hand",
      live(WISH),
      { ...last, wish: EDITED },
      "g1",
      false,
    ],
    ["stays when nobody could look", null, last, "g1", true],
  ])("%s", (_, found, memory, generation, isKept) => {
    expect(planDns(WISH, found, memory, NOW)).toMatchObject({ generation, isKept });
  });

  it("stores the wanted value only when it could be compared", () => {
    expect(planDns(WISH, live(WISH), null, NOW).memory).toEqual({ generation: "", wish: WISH });
    const unseen = planDns(WISH, null, { generation: "g1", wish: EDITED }, NOW);
    expect(unseen.memory).toEqual({ generation: "g1", wish: EDITED });
  });

  it("writes back settings that it does not manage, and reports that", () => {
    const corp = [{ address: "192.0.2.1", useWithExitNode: true }];
    const lab = [{ address: "192.0.2.2", useWithExitNode: false }];
    const found = live(EDITED, {
      splitDns: { "lab.example": lab, "corp.example": corp },
      withExitNode: ["192.0.2.53", "192.0.2.99"],
    });
    const plan = planDns(WISH, found, last, NOW);
    expect(plan.configuration).toEqual({
      magicDns: true,
      overrideLocalDns: false,
      nameservers: [{ address: "192.0.2.53", useWithExitNode: true }],
      searchPaths: [],
      splitDns: [
        { domain: "corp.example", nameservers: corp },
        { domain: "lab.example", nameservers: lab },
      ],
    });
    expect(keptDnsNote(plan)).toBe(
      "the tailnet's DNS settings are written; kept as they are: split DNS for corp.example, lab.example; the use of 192.0.2.53 with exit nodes",
    );
    expect(keptDnsNote(planDns(WISH, { ...found, ...WISH }, last, NOW))).toBeUndefined();
    expect(keptDnsNote(planDns(WISH, live(EDITED), last, NOW))).toBeUndefined();
  });
});
