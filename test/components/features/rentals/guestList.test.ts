import {
  guestsHead,
  keptIssuers,
  retiredNumbers,
  templateWarning,
} from "../../../../components/features/rentals/guestList";
import { type GuestsOutput } from "../../../../components/fleet/state/guests";
import { loadInventory } from "../../../../hosts/inventory";
import { hashNumber } from "../../../../hosts/plan/number";

const host = (name: string, last: number, more = "status: ready") =>
  `  ${name}: {ssh_host: 192.0.2.${last}, p2p_enabled: true, ringrift_path: ~/r, ${more}}\n`;

function fleetOf(hosts = "", voters = "h1") {
  const text = `p2p_voters: [${voters}]\nhosts:\n${host("h1", 1)}${hosts}`;
  const inventory = loadInventory(text, "hosts.yaml");
  if (!inventory.plan) throw new Error("no plan");
  return { inventory, plan: inventory.plan };
}

const GUESTS: GuestsOutput = {
  generation: 1,
  issuers: { h2: "second", h1: "first" },
  retired: [],
  client: "pin",
  root: "root",
  servesOldScripts: false,
};

it("lists no guests while no voter issues certificates", () => {
  expect(guestsHead(GUESTS)).toEqual({ generation: 1, issuers: ["first", "second"], retired: [] });
  expect(guestsHead({ ...GUESTS, issuers: {} })).toBeUndefined();
  expect(guestsHead(undefined)).toBeUndefined();
});

describe("retired numbers", () => {
  const number = hashNumber("vast-1");

  it.each(["retired", "terminated"])("has a guest whose entry says only %s", (status) => {
    const fleet = fleetOf(`  vast-1: {status: ${status}}\n`);
    expect(retiredNumbers(fleet, 1, { numbers: {} })).toEqual([number]);
  });

  it("does not have a guest that is only listed, or stopped", () => {
    const fleet = fleetOf(host("vast-1", 2, "status: stopped"));
    expect(retiredNumbers(fleet, 1, { numbers: {} })).toEqual([]);
  });

  it("has both numbers of an adopted host that was dropped, until the generation changes", () => {
    const numbers = { h1: hashNumber("h1"), "vast-1": 7 };
    const retired = retiredNumbers(fleetOf(), 1, { numbers });
    expect(retired).toEqual([7, number]);
    const next = { numbers: { h1: numbers.h1 }, guests: { ...GUESTS, retired } };
    expect(retiredNumbers(fleetOf(), 1, next)).toEqual(retired);
    expect(retiredNumbers(fleetOf(), 2, next)).toEqual([]);
  });

  it("loses a host that is deployed again", () => {
    const last = { numbers: {}, guests: { ...GUESTS, retired: [number] } };
    expect(retiredNumbers(fleetOf(host("vast-1", 2)), 1, last)).toEqual([]);
  });
});

it("keeps the issuer of a voter in maintenance, but not of a former voter or another root", () => {
  const kept = (status: string, voters: string, root = "root") => {
    const { plan } = fleetOf(host("h2", 2, `status: ${status}`) + host("h3", 3), voters);
    return keptIssuers(plan, root, GUESTS);
  };
  expect(kept("maintenance", "h1, h2, h3")).toEqual({ h2: "second" });
  expect(kept("maintenance", "h1, h2, h3", "another")).toEqual({});
  expect(kept("maintenance", "h1, h3")).toEqual({});
  expect(kept("retired", "h1, h2, h3")).toEqual({});
  expect(kept("retired, ssh_port: x", "h1, h2, h3")).toEqual({});
});

it("says when templates have to be replaced", () => {
  const both = { ...GUESTS, servesOldScripts: true };
  for (const last of [undefined, both])
    expect(templateWarning(GUESTS, last, false)).toMatch(/are refused.*replace the start scripts/);
  expect(templateWarning({ ...GUESTS, root: "new" }, GUESTS, false)).toMatch(/ends all guests/);
  expect(templateWarning({ ...GUESTS, client: null }, GUESTS, true)).toMatch(
    /no guest is admitted/,
  );
  expect(templateWarning(GUESTS, GUESTS, false)).toBeUndefined();
  expect(templateWarning(GUESTS, undefined, true)).toBeUndefined();
});
