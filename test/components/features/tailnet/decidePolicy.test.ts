import {
  decidePolicy,
  type PolicyQuestion,
} from "../../../../components/features/tailnet/decidePolicy";
import { mergePolicy } from "../../../../components/features/tailnet/mergePolicy";
import { policyPart } from "../../../../components/features/tailnet/policy";
import { fleetOf, OPTIONS } from "./plan";

const PART = policyPart(
  fleetOf({ v1: { provider: "vast" }, h1: { provider: "aws", voter: true } }),
  OPTIONS,
);
const SMALLER = policyPart(fleetOf({ h1: { provider: "aws", voter: true } }), OPTIONS);
const UNTOUCHED = `{
  // Allow all connections.
  "grants": [{"src": ["*"], "dst": ["*"], "ip": ["*"]}],
  "ssh": [{"action": "check", "src": ["autogroup:member"], "dst": ["autogroup:self"], "users": ["root"]}],
}`;
const NARROWED = UNTOUCHED.replace(
  '{"src": ["*"], "dst": ["*"], "ip": ["*"]}',
  `// This replaces the rule that allowed everything. It leaves out the tags of p2p-fleet; add new tags and subnets of your own.
  {"src": ["autogroup:member", "autogroup:shared"], "dst": ["autogroup:member", "autogroup:internet", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"], "ip": ["*"]},
  // People reach SSH on tagged devices. Do not open all ports there, because they lead to a container's loopback.
  {"src": ["autogroup:member"], "dst": ["autogroup:tagged"], "ip": ["tcp:22"]}`,
);
const SOMEBODYS = '{"grants": [{"src": ["group:ops"], "dst": ["tag:db"], "ip": ["tcp:5432"]}]}';
const HAND = '{"src": ["group:ops"], "dst": ["tag:web"], "ip": ["tcp:443"]}';
const base = {
  text: '{"grants": [\n  // ops\n  {"src": ["group:ops"], "dst": ["*"], "ip": ["*"]},\n]}',
  path: "base.hujson",
};

const ask = (changes: Partial<PolicyQuestion>) =>
  decidePolicy({
    live: UNTOUCHED,
    base: null,
    part: PART,
    existing: "refuse",
    last: null,
    ...changes,
  });
/** The decision after a first write, if something has changed since. */
const afterWrite = (
  first: Partial<PolicyQuestion>,
  then: (live: string) => Partial<PolicyQuestion>,
) => {
  const decision = ask(first);
  if (decision.kind !== "write") throw new Error(decision.kind);
  return ask({ ...first, live: decision.text, last: decision.memory, ...then(decision.text) });
};
const byHand = (live: string) => live.replace('"grants": [', `"grants": [${HAND},`);

describe("decidePolicy", () => {
  it.each([
    { grants: [{ src: ["*"], dst: ["*"], ip: ["*"] }] },
    { acls: [{ action: "accept", src: ["*"], dst: ["*:*"] }] },
  ])("takes a tag that the fleet needs later out of its replacement for %j", (rules) => {
    const live = JSON.stringify({ ...rules, tagOwners: { "tag:vast-nodes": [], "tag:db": [] } });
    const decision = afterWrite({ live, part: SMALLER, existing: "adopt" }, (written) => {
      expect(written).toContain('"src": ["autogroup:member", "tag:vast-nodes", "tag:db"');
      return { part: PART };
    });
    expect(decision).toMatchObject({
      kind: "write",
      text: expect.stringContaining('"src": ["autogroup:member", "tag:db"') as string,
    });
  });

  it("narrows a new tailnet's rule, adds our part, and has the API confirm it", () => {
    expect(ask({})).toMatchObject({
      kind: "write",
      overwrite: false,
      text: mergePolicy(NARROWED, PART, "x"),
      notes: [],
    });
    expect(ask({ base })).toMatchObject({
      kind: "write",
      overwrite: false,
      text: mergePolicy(base.text, PART, "x"),
    });
  });

  it.each(["adopt", "overwrite"] as const)(
    "replaces a policy that allows everything, and may have been saved, with %s",
    (existing) => {
      expect(ask({ existing })).toMatchObject({
        kind: "write",
        overwrite: true,
        text: mergePolicy(NARROWED, PART, "x"),
      });
      expect(ask({ existing, base })).toMatchObject({
        kind: "write",
        overwrite: true,
        text: mergePolicy(base.text, PART, "x"),
      });
    },
  );

  it("does not replace a foreign policy unless configured", () => {
    expect(ask({ live: SOMEBODYS })).toEqual({
      kind: "held",
      why: "the tailnet has a policy that somebody else wrote; nothing was written: set p2p:tailnet policy.existing to adopt (ours is merged into it) or overwrite (policy.base replaces it)",
    });
    expect(ask({ live: SOMEBODYS, base }).kind).toBe("held");
    expect(ask({ live: SOMEBODYS, existing: "adopt" })).toMatchObject({
      kind: "write",
      overwrite: true,
      text: mergePolicy(SOMEBODYS, PART, "x"),
    });
    expect(ask({ live: SOMEBODYS, base, existing: "overwrite" })).toMatchObject({
      kind: "write",
      overwrite: true,
      text: mergePolicy(base.text, PART, "x"),
    });
  });

  it("names others who may assign our tags, and warns when rules end a policy without any", () => {
    const owned = '{"grants": [],\n"tagOwners": {"tag:vast-nodes": ["group:ops"]}}';
    const note = (line: number) =>
      `the tailnet's policy:${line}:15: group:ops may give tag:vast-nodes to any device, which the policy then treats as a node of the fleet. That is kept: name them in p2p:tailnet.policy.owners, or remove them there`;
    expect(ask({ live: owned, existing: "adopt" })).toMatchObject({
      kind: "write",
      notes: [note(2)],
    });
    expect(afterWrite({ live: owned, existing: "adopt" }, () => ({}))).toMatchObject({
      kind: "in-order",
      notes: [note(5)],
    });
    expect(ask({ base: { ...base, text: "{}" } })).toMatchObject({
      kind: "write",
      notes: [
        "base.hujson has neither grants nor acls, which lets everybody reach everything: once the fleet's grants are added, everything that no rule allows is blocked",
      ],
    });
  });

  it("runs the fleet's own tests, and leaves other tests to the API, which knows the addresses", () => {
    const live =
      '{"hosts": {"db": "192.0.2.7"}, "grants": [{"src": ["tag:web"], "dst": ["db"], "ip": ["*"]}], "tests": [{"src": "tag:web", "accept": ["tag:db:5432"]}]}';
    expect(ask({ live, existing: "adopt" })).toMatchObject({ kind: "write", notes: [] });
  });

  it("refuses a policy that would fail the fleet's tests, and names the rule", () => {
    const live =
      '{"groups": {"group:a": []},\n"grants": [{"src": ["*"], "dst": ["*"], "ip": ["tcp:*"]}]}';
    expect(ask({ live, existing: "adopt" })).toEqual({
      kind: "held",
      why: expect.stringMatching(
        /^the tailnet's policy would fail the fleet's tests: tag:aws-nodes reaches tag:aws-nodes:22 by grants\[0\] \(line 2\); .*, and \d+ more; narrow those rules, nothing was written\. To keep all access outside the fleet, replace grants\[0\] \(line 2\) with \{.*\}$/,
      ) as string,
    });
  });

  describe.each([
    ["no base", {}],
    ["a base", { base }],
  ])("with %s", (_, first) => {
    it.each<[string, (live: string) => string]>([
      ["as written", (live) => live],
      ["formatted by hand", (live) => live.replace(/\n\s*/g, "\n\t").replaceAll(", ", ",  ")],
      ["without comments", (live) => live.replace(/\/\/.*$/gm, "")],
    ])("does not change a policy %s", (__, change) => {
      expect(afterWrite(first, (live) => ({ live: change(live) })).kind).toBe("in-order");
      expect(afterWrite(first, (live) => ({ live: change(live), last: null })).kind).toBe(
        "in-order",
      );
    });

    it("keeps a rule added by hand, now and in the next write", () => {
      expect(afterWrite(first, (live) => ({ live: byHand(live) })).kind).toBe("in-order");
      const next = afterWrite(first, (live) => ({ live: byHand(live), part: SMALLER }));
      expect(next).toMatchObject({ kind: "write", text: expect.stringContaining(HAND) as string });
    });

    it("restores its own part after an edit", () => {
      const next = afterWrite(first, (live) => ({ live: live.replace('["tcp:8770"]', '["*"]') }));
      expect(next.kind).toBe("write");
      expect(next.kind === "write" && next.text).not.toContain('"ip": ["*"]}, // p2p');
      expect(next.kind === "write" && next.text).toContain('["tcp:8770"]');
    });
  });

  it("asks to copy an edit by hand into the base", () => {
    const next = afterWrite({ base }, (live) => ({ live: byHand(live) }));
    expect(next).toMatchObject({
      notes: [
        "the tailnet's policy was edited by hand, and the edit is kept: copy it into base.hujson; until then changes of that file are not written",
      ],
    });
  });

  it.each([
    ["an edit by hand", () => byHand(mergePolicy(base.text, PART, "x")), HAND],
    ["an adopted rule", () => SOMEBODYS, "tcp:5432"],
  ])("keeps %s that the base lacks in all later runs", (_, edited, rule) => {
    let decision = ask({ base });
    let live = edited();
    for (const part of [PART, PART, SMALLER, SMALLER]) {
      if (decision.kind === "held") throw new Error(decision.why);
      decision = ask({ base, live, part, existing: "adopt", last: decision.memory });
      if (decision.kind === "write") live = decision.text;
      expect(live).toContain(rule);
    }
    expect(decision).toMatchObject({
      notes: [expect.stringContaining("copy it into base.hujson")],
    });
  });

  it.each([base.text, byHand(base.text)])(
    "does not take a tag that the fleet gives up for an edit by hand (%#)",
    (text) => {
      expect(
        afterWrite({ base }, () => ({ part: SMALLER, base: { ...base, text } })),
      ).toMatchObject({
        text: mergePolicy(text, SMALLER, "x"),
        notes: [],
      });
    },
  );

  it("writes an edited base, also when only a comment changed, but not when it was reformatted", () => {
    const edited = (text: string) => afterWrite({ base }, () => ({ base: { ...base, text } }));
    const more = base.text.replace("\n]}", `\n  ${HAND},\n]}`);
    expect(edited(more)).toMatchObject({ kind: "write", text: mergePolicy(more, PART, "x") });
    expect(edited(base.text.replace("// ops", "// operators")).kind).toBe("write");
    expect(edited(base.text.replace(/\n\s+/g, "\n")).kind).toBe("in-order");
  });

  it("waits when both were edited, or when that is unknown", () => {
    const text = base.text.replace(
      "\n]}",
      `\n  {"src": ["group:x"], "dst": ["*"], "ip": ["*"]},\n]}`,
    );
    const both = { base: { ...base, text } };
    expect(afterWrite({ base }, (live) => ({ ...both, live: byHand(live) }))).toEqual({
      kind: "held",
      why: "the tailnet's policy and base.hujson were both edited since the last run; nothing was written: copy the edits into the file, then run once with policy.existing set to overwrite",
    });
    expect(afterWrite({ base }, () => ({ ...both, last: null })).kind).toBe("held");
    expect(
      afterWrite({ base }, (live) => ({ ...both, live: byHand(live), existing: "overwrite" })),
    ).toMatchObject({ kind: "write", text: mergePolicy(text, PART, "x") });
  });
});
