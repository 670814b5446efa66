import { comparePrepare } from "../../../components/host/compare";
import { shortDigest } from "../../../components/host/digest";
import { type Facts } from "../../../components/host/facts";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import { type FirewallSpec } from "../../../components/host/spec";
import { factsInOrder } from "../../../lab/simulation/factsInOrder";
import { textOf } from "./driftText";
import { planOf } from "./plans";

const options = { inventory: null, clusterToken: null };
const activate = renderActivate(planOf(), options);
const firewall: FirewallSpec = {
  ports: [8770, 8771],
  interfaces: ["lo"],
  ipv4: ["192.0.2.0/24"],
  ipv6: ["2001:db8::/32"],
};
const wanted = renderPrepare(planOf(), { ...options, firewall });
const none = renderPrepare(planOf(), options);
const intact: NonNullable<Facts["firewall"]> = {
  able: true,
  backend: "nft",
  state: "intact",
  digest: shortDigest(firewall),
  boot: true,
  edits: null,
  managers: [],
};
const WANT = "ports 8770, 8771 open to lo, 192.0.2.0/24, 2001:db8::/32 alone";

describe("compareFirewall", () => {
  const drift = (fact: Facts["firewall"], spec = wanted) =>
    textOf(comparePrepare(spec, factsInOrder(spec, activate, { firewall: fact })));

  it("finds nothing when the rules are applied, or when there are none and none are wanted", () => {
    expect(drift(intact)).toEqual([]);
    expect(drift(null, none)).toEqual([]);
  });

  it.each<[string, Facts["firewall"], object]>([
    ["never applied", null, { want: WANT, is: "absent" }],
    ["gone", { ...intact, state: "absent", digest: null }, { want: WANT, is: "absent" }],
    [
      "of another wish",
      { ...intact, digest: "0123", edits: "+drop" },
      { want: WANT, is: "outdated rules", detail: "+drop" },
    ],
    [
      "edited",
      { ...intact, state: "edited", edits: "+drop" },
      { want: WANT, is: "edited", detail: "+drop" },
    ],
  ])("shows rules that are %s", (_, fact, item) => {
    expect(drift(fact)).toEqual([{ what: "firewall", ...item }]);
  });

  it("counts the addresses of a large fleet, because the state keeps what it says", () => {
    const ipv4 = Array.from({ length: 300 }, (_, index) => `192.0.2.${index}`);
    const large = renderPrepare(planOf(), { ...options, firewall: { ...firewall, ipv4 } });
    expect(drift(null, large)[0]?.want).toBe(
      "ports 8770, 8771 open to lo, 2001:db8::/32, 300 addresses alone",
    );
  });

  it("counts many networks apart from single addresses", () => {
    const networks = Array.from({ length: 11 }, (_, index) => `10.${index}.0.0/16`);
    const ipv4 = [...networks, "192.0.2.1/32", "192.0.2.2"];
    const large = renderPrepare(planOf(), { ...options, firewall: { ...firewall, ipv4 } });
    expect(drift(null, large)[0]?.want).toContain("lo, 12 networks, 2 addresses alone");
  });

  it("shows rules that are not restored at boot", () => {
    expect(drift({ ...intact, boot: false })).toEqual([
      { what: "firewall at boot", want: "applied", is: "not applied" },
    ]);
  });

  it("checks nothing on a container that cannot have rules", () => {
    expect(drift({ ...intact, able: false, state: "absent", digest: null, boot: false })).toEqual(
      [],
    );
  });

  it("shows our rules that are no longer wanted", () => {
    expect(drift(intact, none)).toEqual([
      { what: "firewall", want: "no rule of ours", is: "rules intact" },
    ]);
  });
});
