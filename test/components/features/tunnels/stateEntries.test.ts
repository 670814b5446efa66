import {
  type Existing,
  KnownObjects,
  readEntries,
  TYPES,
} from "../../../../components/features/tunnels/stateEntries";

const PARENT = "p2p:components:NodeTunnel";
const ROLE = { kind: "record", parent: PARENT, base: "g1-record" } as const;
const NOBODY_LOOKED: Existing = {
  tunnel: null,
  record: null,
  application: null,
  policy: null,
  serviceToken: null,
};

const state = (records: Record<string, string | undefined>) =>
  readEntries(
    Object.fromEntries(
      Object.entries(records).map(([name, id]) => [
        `urn:pulumi:prod::p2p::${PARENT}$${TYPES.record}::${name}`,
        { type: TYPES.record, outputs: { name: `${name}.example.com`, ...(id ? { id } : {}) } },
      ]),
    ),
  );

const known = (records: Record<string, string | undefined>, ids: string[] | null) =>
  new KnownObjects(state(records).known, {
    ...NOBODY_LOOKED,
    record: ids && ids.map((id) => ({ id, name: "g1-record.example.com" })),
  });

describe("the name of a resource", () => {
  it("is the default one when the state has no entry, and nothing is imported without an ID", () => {
    expect(known({}, []).registration(ROLE)).toEqual({
      name: "g1-record",
      id: null,
      isInState: false,
    });
  });

  it("stays the same while its object exists, and when that could not be checked", () => {
    const stays = { name: "g1-record", id: "r1", isInState: true };
    expect(known({ "g1-record": "r1" }, ["r1"]).registration(ROLE)).toEqual(stays);
    expect(known({ "g1-record": "r1" }, null).registration(ROLE)).toEqual(stays);
  });

  it("gets the next free number when the object was deleted by hand", () => {
    const objects = known({ "g1-record": "r1", "g1-record-2": "r2" }, ["other"]);
    expect(objects.registration(ROLE)).toEqual({ name: "g1-record-3", id: null, isInState: false });
    expect(objects.gone().map(({ name }) => name)).toEqual(["g1-record", "g1-record-2"]);
  });

  it("changes when another object is adopted in its place", () => {
    const objects = known({ "g1-record": "r1" }, ["r1", "r2"]);
    expect(objects.registration(ROLE, "r2")).toEqual({
      name: "g1-record-2",
      id: "r2",
      isInState: false,
    });
    expect(objects.registration(ROLE, "r1")).toEqual({
      name: "g1-record",
      id: "r1",
      isInState: true,
    });
  });

  it("is found by the object's own name when the state has no ID", () => {
    const objects = known({ "g1-record": undefined }, ["r7"]);
    expect(objects.registration(ROLE)).toEqual({ name: "g1-record", id: "r7", isInState: true });
  });

  it("is not reused from an entry whose object an earlier run found deleted", () => {
    const { known: standing, forgotten } = state({ "forgotten g1-record r1": "r1" });
    expect([standing, forgotten.map(({ name }) => name)]).toEqual([[], ["forgotten g1-record r1"]]);
  });
});
