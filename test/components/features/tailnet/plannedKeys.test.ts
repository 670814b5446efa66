import {
  clientWarnings,
  describeApiResources,
  ownerWarnings,
  whyNoKey,
} from "../../../../components/features/tailnet/plannedKeys";
import { type TailnetSurvey } from "../../../../components/features/tailnet/survey";
import { NO_TAILNET_STATE } from "../../../../components/fleet/state/tailnet";

const OWNED = '{"tagOwners": {"tag:vast-nodes": ["autogroup:admin"]}}';
const SEEN: TailnetSurvey = {
  policy: { value: OWNED },
  devices: { value: [] },
  keys: { value: true },
  goneKeys: { value: [] },
  dns: null,
};
const TAGS = ["tag:vast-nodes"];

describe("ownerWarnings", () => {
  it("names tags of joined hosts that have no owner any more", () => {
    expect(ownerWarnings(["tag:vast-nodes", "tag:b", "tag:a", "tag:b"], OWNED)).toEqual([
      expect.stringContaining("no owner for tag:a, tag:b"),
    ]);
    expect(ownerWarnings(TAGS, OWNED)).toEqual([]);
    expect(ownerWarnings(["tag:a"], null)).toEqual([]);
  });
});

describe("whyNoKey", () => {
  it("is undefined when the tags have owners and keys can be created", () => {
    expect(whyNoKey(TAGS, SEEN, null, true)).toBeUndefined();
  });

  it("names the reason before anything else is created", () => {
    const keys = { why: "the Tailscale API does not allow it (403)" };
    expect(whyNoKey(TAGS, { ...SEEN, keys }, null, true)).toBe(keys.why);
  });

  it("allows an attempt when only the foreign policy cannot be read", () => {
    const policy = { why: "no scope" };
    expect(whyNoKey(TAGS, { ...SEEN, policy }, null, false)).toBeUndefined();
    expect(whyNoKey(TAGS, { ...SEEN, policy }, null, true)).toBe("no scope");
  });

  it("names tags without an owner, or why the policy was not written", () => {
    const text = "the tailnet's policy names no owner for tag:x";
    expect(whyNoKey(["tag:x"], SEEN, null, true)).toBe(text);
    expect(whyNoKey(["tag:x"], SEEN, { kind: "held", why: "held" }, true)).toBe("held");
  });
});

describe("clientWarnings", () => {
  it("names tags that no OAuth client could assign", () => {
    const text =
      "tailnet: no tag owns tag:vast-nodes, and an OAuth client can assign only its own tag and the tags which that tag owns: add the client's tag to p2p:tailnet.policy.owners";
    expect(clientWarnings([...TAGS, ...TAGS], OWNED)).toEqual([text]);
    const owned = '{"tagOwners": {"tag:vast-nodes": ["autogroup:admin", "tag:fleet"]}}';
    expect(clientWarnings(TAGS, owned)).toEqual([]);
    expect([clientWarnings([], OWNED), clientWarnings(TAGS, null)]).toEqual([[], []]);
  });
});

describe("describeApiResources", () => {
  it("counts a stack's resources at the API", () => {
    expect(describeApiResources(NO_TAILNET_STATE)).toEqual([]);
    const classKeys = [{ class: "vast-nodes", generation: "2026-11-22", id: null, expires: null }];
    const policy = { foreign: "f", base: null };
    expect(
      describeApiResources({ ...NO_TAILNET_STATE, policy, joinKeys: ["a"], classKeys }),
    ).toEqual(["the policy", "2 auth keys"]);
    expect(
      describeApiResources({
        ...NO_TAILNET_STATE,
        dns: { generation: "", wish: null },
        joinKeys: ["a"],
      }),
    ).toEqual(["the DNS settings", "1 auth key"]);
  });
});
