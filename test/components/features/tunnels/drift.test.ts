import { type FoundPolicy } from "../../../../components/features/tunnels/api";
import {
  accessDrift,
  areSameRules,
  type PreviousAccess,
  tunnelDrift,
} from "../../../../components/features/tunnels/drift";
import { ingressRules } from "../../../../components/features/tunnels/ingress";
import { wantedRecord } from "../../../../components/features/tunnels/make";
import {
  type FoundAccess,
  type CloudflareSurvey,
} from "../../../../components/features/tunnels/survey";

const HOST = "g1.example.com";
const LEFT = {
  id: "t1",
  record: "r1",
  hostname: HOST,
  port: 8770,
  paths: "p2p" as const,
  comment: "p2p-fleet 01234567",
};
const SURVEY: CloudflareSurvey = {
  zoneId: "z1",
  tunnels: [{ id: "t1", name: HOST }],
  records: [{ ...wantedRecord(HOST, "t1", LEFT.comment), id: "r1" }],
  rules: new Map([["t1", ingressRules(HOST, 8770, "p2p")]]),
  access: null,
  usage: null,
  zone: { id: "z", name: "example.com" },
  former: { records: [], hidden: [] },
};

describe("tunnelDrift", () => {
  it("is empty for unchanged objects, and for rules that could not be read", () => {
    expect(tunnelDrift(LEFT, SURVEY)).toEqual([]);
    expect(tunnelDrift(LEFT, { ...SURVEY, rules: new Map() })).toEqual([]);
  });

  it("names deleted and changed objects", () => {
    expect(tunnelDrift(LEFT, { ...SURVEY, tunnels: [], records: [] })).toEqual([
      `the tunnel ${HOST} was deleted`,
      `the DNS record ${HOST} was deleted`,
    ]);
    const [record] = SURVEY.records;
    const changed = {
      tunnels: [{ id: "t1", name: "other" }],
      records: record ? [{ ...record, proxied: false, content: "x.example" }] : [],
      rules: new Map([["t1", ingressRules(HOST, 8770, "all")]]),
    };
    expect(tunnelDrift(LEFT, { ...SURVEY, ...changed })).toEqual([
      `the tunnel ${HOST} was renamed to other`,
      `the rules of the tunnel ${HOST} were changed`,
      `the DNS record ${HOST} was changed: content is "x.example", proxied is false`,
    ]);
  });
});

describe("areSameRules", () => {
  it("ignores irrelevant differences", () => {
    const [first, last] = ingressRules(HOST, 8770, "all");
    const found = [
      { ...first, path: "", id: null },
      { ...last, originRequest: {} },
    ];
    expect(areSameRules(found, ingressRules(HOST, 8770, "all"))).toBe(true);
    expect(areSameRules(found.slice(1), ingressRules(HOST, 8770, "all"))).toBe(false);
  });
});

describe("accessDrift", () => {
  const left: PreviousAccess = {
    groups: { "1": ["g1.example.com", "g2.example.com"] },
    applications: new Map([["1", "a1"]]),
    policy: "p1",
    tokens: ["s1"],
  };
  const policy: FoundPolicy = {
    id: "p1",
    name: "fleet",
    decision: "non_identity",
    include: [{ service_token: { token_id: "s1" } }],
  };
  const destinations = ["g1.example.com", "g2.example.com"].map((uri) => ({ uri }));
  const app = { id: "a1", name: "fleet", destinations, policies: [{ id: "p1" }] };
  const found: FoundAccess = {
    apps: [app],
    policies: [policy],
    service_tokens: [{ id: "s1", name: "fleet" }],
  };
  const all = ["g1.example.com", "g2.example.com"];

  it.each<[string, Partial<FoundAccess>, string[], string[]]>([
    ["is as it was left", {}, [], []],
    ["has no application", { apps: [] }, ["the Access application 1 was deleted"], all],
    [
      "misses a name",
      { apps: [{ ...app, destinations: destinations.slice(1) }] },
      ["the Access application 1 was changed: it no longer covers g1.example.com"],
      ["g1.example.com"],
    ],
    [
      "has another policy besides",
      { apps: [{ ...app, policies: [{ id: "p1" }, { id: "p2" }] }] },
      ["the Access application 1 was changed: it has other policies"],
      all,
    ],
    [
      "has no policy, so that nobody is let in",
      { apps: [{ ...app, policies: [] }] },
      ["the Access application 1 was changed: it has other policies"],
      [],
    ],
    [
      "lets everybody in",
      { policies: [{ ...policy, include: [...(policy.include ?? []), { everyone: {} }] }] },
      ["the Access policy was changed: it lets in more than the fleet's service token"],
      all,
    ],
    [
      "asks nobody",
      { policies: [{ ...policy, decision: "bypass" }] },
      ["the Access policy was changed: it lets in more than the fleet's service token"],
      all,
    ],
    [
      "lets nobody in",
      { policies: [{ ...policy, include: [] }] },
      ["the Access policy was changed: it does not let in the fleet's service token"],
      [],
    ],
    ["has no token", { service_tokens: [] }, ["the Access service token was deleted"], []],
  ])("reports an Access that %s", (_, more, lines, open) => {
    expect(accessDrift(left, { ...found, ...more })).toEqual({ lines, open });
  });

  it("calls no name open that admits only a newer token of the fleet, as after an older state is restored", () => {
    const newer = { ...policy, include: [{ service_token: { token_id: "s2" } }] };
    expect(accessDrift(left, { ...found, policies: [newer] }, ["s2"])).toEqual({
      lines: ["the Access policy lets in a service token of this fleet that the state lacks"],
      open: [],
    });
    expect(accessDrift(left, { ...found, policies: [newer] }, []).open).toEqual(all);

    const replaced = {
      apps: [{ ...app, policies: [{ id: "p2" }] }],
      policies: [{ ...newer, id: "p2" }],
    };
    expect(accessDrift(left, { ...found, ...replaced }, ["s2"]).open).toEqual([]);
    expect(accessDrift(left, { ...found, ...replaced }, []).open).toEqual(all);
  });
});
