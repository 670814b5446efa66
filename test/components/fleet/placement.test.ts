import {
  type Applicant,
  hasOtherResources,
  placeFleet,
  resourcesOf,
  type StackResources,
} from "../../../components/fleet/common/placement";
import { FLEET_TYPE, packRecord } from "../../../components/fleet/common/record";

const SELF = "organization/p2p/prod";
const COMMAND = "p2p:components:P2pHost$command:remote:Command";

function resource(types: string, name: string, outputs = {}): StackResources {
  const type = types.split("$").at(-1) ?? "";
  return { [`urn:pulumi:prod::p2p::${types}::${name}`]: { type, outputs } };
}

function fleet(name: string, prefix: string, host: string): StackResources {
  const outputs = { hosts: { [host]: {} }, debt: name };
  const record = packRecord({ version: 1, prefix, hasSelfReference: false, outputs });
  return {
    ...resource(FLEET_TYPE, name, record),
    ...resource(`${FLEET_TYPE}$${COMMAND}`, `${prefix}${host}-prepare`),
  };
}

const EARLIER: StackResources = {
  ...resource("pulumi:pulumi:Stack", "p2p-prod", { hosts: { h1: {} }, debt: "earlier" }),
  ...resource("pulumi:pulumi:StackReference", SELF),
  ...resource(COMMAND, "h1-prepare"),
};

function place(state: StackResources, more: Partial<Applicant> = {}) {
  const usual = { name: "a", formerNames: [], hosts: ["h1"], others: [] };
  return placeFleet(state, { ...usual, isProgram: false, isBesideProgram: false, ...more }, SELF);
}

describe("placeFleet", () => {
  it("names a new fleet's resources after it, and the function's as before", () => {
    expect(place({})).toMatchObject({ prefix: "a/", outputs: {}, lacksRecord: false });
    expect(place({}, { name: "fleet", isProgram: true }).prefix).toBe("");
  });

  it("does not take a team's own stack outputs for a fleet's", () => {
    const state = resource("pulumi:pulumi:Stack", "p2p-prod", { hosts: { h1: {} } });
    expect(place(state, { name: "fleet", isProgram: true }).outputs).toEqual({});
  });

  it("gives each fleet its own record, also if their hosts have the same names", () => {
    const state = { ...fleet("a", "a/", "h1"), ...fleet("b", "b/", "h1") };
    expect(place(state, { name: "b", others: ["a"] })).toMatchObject({
      prefix: "b/",
      outputs: { debt: "b" },
    });
    expect(place(state, { name: "c", others: ["a", "b"] }).outputs).toEqual({});
  });

  it("refuses a renamed fleet without an alias, and keeps its prefix with one", () => {
    const state = fleet("old", "old/", "h1");
    expect(() => place(state)).toThrow('aliases: [{ name: "old" }]');
    expect(place(state, { formerNames: ["old"] }).prefix).toBe("old/");
    expect(place(state, { hosts: ["other"] }).prefix).toBe("a/");
  });

  it("does not give a new fleet the prefix that a renamed one has kept", () => {
    expect(place(fleet("b", "a/", "h1"), { others: ["b"] }).prefix).toBe("a~2/");
  });

  it("takes over the fleet of an earlier version, also after an interrupted attempt", () => {
    const taken = { prefix: "", outputs: { debt: "earlier" }, hasSelfReference: true };
    expect(place(EARLIER)).toMatchObject(taken);
    expect(place({ ...EARLIER, ...resource(FLEET_TYPE, "a") })).toMatchObject(taken);
  });

  it("leaves an earlier fleet to the function, or to the fleet with its hosts", () => {
    expect(place(EARLIER, { others: ["fleet"], isBesideProgram: true }).prefix).toBe("a/");
    expect(place(EARLIER, { others: ["b"], hosts: ["x"] }).prefix).toBe("a/");
    expect(() => place(EARLIER, { hosts: ["x"] })).toThrow("has none of its hosts");
  });

  it("continues the function's fleet under another name", () => {
    expect(place(fleet("fleet", "", "h1"))).toMatchObject({
      prefix: "",
      urn: `urn:pulumi:prod::p2p::${FLEET_TYPE}::fleet`,
      outputs: { debt: "fleet" },
    });
  });

  it("reports resources without a record, and refuses a damaged record", () => {
    expect(place(resource(`${FLEET_TYPE}$${COMMAND}`, "a/h1-prepare")).lacksRecord).toBe(true);
    expect(place(resource(COMMAND, "h1-prepare"))).toMatchObject({ prefix: "", lacksRecord: true });
    expect(() => place(resource(FLEET_TYPE, "a", { record: "cut" }))).toThrow("cannot be read");
  });
});

it("tells a fleet's resources from those of other fleets and of the team", () => {
  const record = "cloudflare:index/dnsRecord:DnsRecord";
  const own = {
    ...resource(`team:x:Y$${FLEET_TYPE}$${COMMAND}`, "a/h1-prepare"),
    ...resource(`${FLEET_TYPE}$${record}`, "a/forgotten h1-record 1"),
  };
  const theirs = { ...resource(record, "www"), ...resource(`${FLEET_TYPE}$${record}`, "a/www") };
  expect(resourcesOf({ ...own, ...theirs, ...fleet("b", "b/", "h1") }, "a/")).toEqual(own);
  expect(resourcesOf(theirs, "")).toEqual({});
  expect([hasOtherResources(EARLIER), hasOtherResources(theirs)]).toEqual([false, true]);
});
