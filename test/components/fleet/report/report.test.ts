import { PORT_TAKEN } from "../../../../components/fleet/conditions/hostHolds";
import {
  debtsOf,
  type Outcome,
  type OutcomeKind,
} from "../../../../components/fleet/conditions/outcome";
import { renderMarkdown } from "../../../../components/fleet/report/markdown";
import { makeRecap, type RecapInput } from "../../../../components/fleet/report/report";
import { type Caller, stepsOf } from "../../../../components/fleet/report/steps";
import { renderText } from "../../../../components/fleet/report/text";

const outcomes: Outcome[] = [
  { host: "b", provider: "vast", role: "worker", kind: "healthy", detail: "", notes: [] },
  { host: "a", provider: "vast", role: "worker", kind: "healthy", detail: "", notes: ["slow"] },
  {
    host: "c",
    provider: "hetzner",
    role: "voter",
    kind: "unreachable",
    code: "unreachable",
    detail: "unreachable: no answer | <b>",
    notes: [],
  },
  { host: "d", provider: "aws", role: "none", kind: "skipped", detail: "retired", notes: [] },
];
const voters = {
  declared: ["c", "x"],
  effective: ["c"],
  rejected: [{ node: "x", reason: "no such host" }],
  quorum: 2,
  margin: -1,
};
const DAY = "2026-01-02T00:00:00.000Z";
const input: RecapInput = {
  outcomes,
  debts: debtsOf(outcomes, {}, DAY),
  previous: { a: { since: "2026-01-01T08:30:00.000Z", why: "was down" } },
  judgement: { light: "red", reasons: ["1 of 1 voters unreachable"] },
  voters,
};

describe("the recap", () => {
  it("groups hosts with the same outcome, worst first, and shows how to retry", () => {
    expect(makeRecap(input)).toEqual({
      light: "red",
      reasons: ["1 of 1 voters unreachable"],
      voters: { declared: 2, effective: 1, quorum: 2, margin: -1 },
      groups: [
        {
          kind: "unreachable",
          code: "unreachable",
          detail: "unreachable: no answer | <b>",
          hosts: ["c"],
        },
        { kind: "healthy", detail: "", hosts: ["a", "b"] },
        { kind: "skipped", detail: "retired", hosts: ["d"] },
      ],
      providers: [
        { provider: "hetzner", hosts: 1, well: 0 },
        { provider: "vast", hosts: 2, well: 2 },
      ],
      notes: [{ note: "slow", hosts: ["a"] }],
      debts: [{ hosts: ["c"], since: DAY, why: "unreachable: no answer | <b>" }],
      paid: [{ hosts: ["a"], since: "2026-01-01T08:30:00.000Z" }],
      conditions: [
        { code: "unreachable", remedy: expect.stringContaining("when the host is back") as string },
      ],
      steps: [
        expect.objectContaining({ topic: "unreachable", command: "npx fleet sync hetzner" }),
        expect.objectContaining({ topic: "unreachable", up: { limit: ["c"] } }),
      ],
      retry: "c",
    });
  });

  it("lists nothing to retry and nothing as caught up for a healthy fleet", () => {
    const recap = makeRecap({
      ...input,
      outcomes: outcomes.slice(0, 2),
      debts: {},
      previous: {},
      judgement: { light: "green", reasons: [] },
    });
    expect({ retry: recap.retry, paid: recap.paid, steps: stepsOf(recap) }).toEqual({
      retry: null,
      paid: [],
      steps: [],
    });
  });

  it("does not list an unreachable host as caught up", () => {
    const previous = { c: { since: DAY, why: "was down" }, d: { since: DAY, why: "was down" } };
    expect(makeRecap({ ...input, previous }).paid).toEqual([]);
  });
});

describe("the recap as Markdown", () => {
  it("has a table for each part", () => {
    expect(renderMarkdown(makeRecap(input))).toBe(`**Fleet: red** (1 of 1 voters unreachable)

Voters: 1 of 2 can vote, but the quorum needs 2.

| Outcome | Hosts |  | Detail |
| --- | --- | --- | --- |
| unreachable | 1 | c | unreachable: no answer \\| \\<b\\> |
| healthy | 2 | a, b |  |
| skipped | 1 | d | retired |

| Provider | Nodes | Well |
| --- | --- | --- |
| hetzner | 1 | 0 |
| vast | 2 | 2 |

| Pending | Since | Why |
| --- | --- | --- |
| c | 2026-01-02T00:00:00.000Z | unreachable: no answer \\| \\<b\\> |

| Caught up | Pending since |
| --- | --- |
| a | 2026-01-01T08:30:00.000Z |

| Note | Hosts |
| --- | --- |
| slow | a |

**Next:**

1. Ask the provider whether c has stopped or moved:

   \`\`\`bash
   npx fleet sync hetzner
   \`\`\`

   Or if a machine is gone for good, delete its entry from the inventory.

2. Afterwards, finish this run on c:

   \`\`\`bash
   P2P_LIMIT=c pulumi up
   \`\`\`
`);
  });
});

describe("the recap on a terminal", () => {
  it.each<[Caller, string]>([
    [{ by: "fleet", stack: "staging" }, "npx fleet preview --stack staging --details"],
    [{ by: "lab", id: "x" }, "run with P2P_DETAILS=1"],
  ])("says where to read this stack's standing notes: %j", (caller, where) => {
    const recap = { ...makeRecap(input), notices: ["a diagnosis"], standing: ["a diagnosis"] };
    const text = renderText(recap, 120, caller);
    expect(text).toContain(`1 note is unchanged since the last up: ${where}\n`);
    expect(text).not.toContain("a diagnosis");
  });

  it("has the same content as text", () => {
    expect(renderText(makeRecap(input), 80)).toBe(`Fleet: red (1 of 1 voters unreachable)
Voters: 1 of 2 can vote, but the quorum needs 2
unreachable  1 c
               no answer | <b>
healthy      2 a, b
skipped      1 d
               retired
Pending:
  c since 2026-01-02 00:00 UTC
Caught up:
  a, pending since 2026-01-01 08:30 UTC
Codes: unreachable (docs/troubleshoot/reasons.md)
Notes:
  a: slow
Next:
  1. Ask the provider whether c has stopped or moved:
       npx fleet sync hetzner
     Or if a machine is gone for good, delete its entry from the inventory.
  2. Afterwards, finish this run on c:
       P2P_LIMIT=c pulumi up
`);
  });

  const KINDS: readonly OutcomeKind[] = ["failed", "held", "unreachable", "changed", "healthy"];
  const letters = (index: number) =>
    [...String(index)].map((digit) => "abcdefghij"[Number(digit)]).join("");
  const FIVE_HUNDRED = Array.from({ length: 500 }, (_, index): Outcome => {
    const kind = KINDS[index % KINDS.length] ?? "healthy";
    const details: Partial<Record<OutcomeKind, string>> = {
      // A different message for every host: the worst case for the report.
      failed: `activate: crash loop: the service is restarting; last error: ModuleNotFoundError: No module named 'module_${letters(index)}'`,
      held: "held: canary vast-a100-0 failed",
      unreachable: "unreachable: no answer within 4 s",
      changed: "dependencies, <ai-service>/config/distributed_hosts.yaml, release, service restart",
    };
    return {
      host: `vast-a100-${index}`,
      provider: "vast",
      role: index < 5 ? "voter" : "worker",
      kind,
      ...(kind === "unreachable" && { code: "unreachable" }),
      detail: details[kind] ?? "",
      notes: index % 7 === 0 ? [`competes for the daemon: unit old-${index}.service`] : [],
    };
  });

  it.each([80, 120])("stays readable at 500 hosts in %d columns", (width) => {
    const debts = debtsOf(FIVE_HUNDRED, {}, DAY);
    const text = renderText(makeRecap({ ...input, outcomes: FIVE_HUNDRED, debts }), width);
    const lines = text.trimEnd().split("\n");
    expect(
      Math.max(...lines.filter((line) => !line.includes("pulumi up")).map((line) => line.length)),
    ).toBeLessThanOrEqual(width);
    // Two screens, one of them for the summary of the differences between hosts.
    expect(lines.length).toBeLessThan(80);
    expect(lines.slice(0, 4)).toEqual([
      "Fleet: red (1 of 1 voters unreachable)",
      "Voters: 1 of 2 can vote, but the quorum needs 2",
      "failed       1 vast-a100-0",
      expect.stringContaining("activate: crash loop"),
    ]);
    expect(text).toMatch(
      /94 more, for 94 other reasons: vast-a100-120,\s+vast-a100-125,[^:]*\sand\s+82\s+more\n/,
    );
    expect(text).toContain("and 88 more");
    expect(text).toContain(
      'limit=$(npx fleet outputs --format retry) && P2P_LIMIT="$limit" pulumi up',
    );
  });

  it.each([
    [7, 7, ""],
    [8, 6, "failed  2 more, for 2 other reasons: h6, h7\n"],
  ])("shows only the rest of %d reasons when that is shorter", (reasons, shown, rest) => {
    const failed = Array.from({ length: reasons }, (_, index): Outcome => {
      const detail = `activate: ${letters(index)} is missing`;
      return {
        host: `h${index}`,
        provider: "vast",
        role: "worker",
        kind: "failed",
        detail,
        notes: [],
      };
    });
    const text = renderText(makeRecap({ ...input, outcomes: failed }), 80);
    expect(text.match(/ is missing\n/g)).toHaveLength(shown);
    expect(/failed +\d+ more.*\n/.exec(text)?.[0] ?? "").toBe(rest);
  });

  it("groups reasons that differ only in host-specific values when they would fill more than a screen", () => {
    const every = (count: number) =>
      Array.from({ length: count }, (_, index): Outcome => {
        const host = `gpu-${index + 10}`;
        return {
          host,
          provider: "vast",
          role: "worker",
          kind: "blocked",
          code: PORT_TAKEN.code,
          detail: `port 8770: blocked by old.service, pid ${1000 + index} (p2p.py --node-id ${host})`,
          notes: [`competes: process ${index}`],
        };
      });
    const said = (count: number) =>
      renderText(
        makeRecap({
          ...input,
          outcomes: every(count),
          previous: {},
          debts: Object.fromEntries(
            Array.from({ length: count }, (_, index) => [
              `gpu-${index + 10}`,
              { since: `2026-01-01T08:3${index}:00.000Z`, why: "unreachable: x" },
            ]),
          ),
        }),
        200,
      ).split("\n");
    expect(said(7).slice(2)).toEqual([
      "blocked  7 gpu-10, gpu-11, gpu-12, gpu-13, gpu-14, gpu-15, gpu-16",
      "           port 8770: blocked by old.service, pid 1000 (p2p.py --node-id gpu-10); similar on the others",
      "Pending:",
      "  gpu-10, gpu-11, gpu-12, gpu-13, gpu-14, gpu-15, gpu-16 since 2026-01-01 08:30 UTC or later: unreachable: x",
      "Codes: port-taken (docs/troubleshoot/reasons.md)",
      "Notes:",
      "  gpu-10, gpu-11, gpu-12, gpu-13, gpu-14, gpu-15, gpu-16: competes: process 0; similar on the others",
      "Next:",
      "  1. Stop the process that has the daemon's port on gpu-10, gpu-11, gpu-12, gpu-13 and 3 more, or set p2p:takeover if it is your old daemon. Then run:",
      "       pulumi up",
      "",
    ]);
    expect(said(6).filter((line) => line.startsWith("blocked"))).toHaveLength(6);
  });

  it("keeps Markdown for a pull request under 64 KB for any text from 500 hosts", () => {
    const outcomes = FIVE_HUNDRED.map((outcome, index): Outcome => {
      const detail = `unreachable: the host key has changed: pinned SHA256:${letters(index)}, shown SHA256:x`;
      return { ...outcome, kind: "unreachable", detail };
    });
    const text = renderMarkdown(
      makeRecap({ ...input, outcomes, debts: debtsOf(outcomes, {}, DAY), previous: {} }),
    );
    expect(text.length).toBeLessThan(8_000);
    expect(text).toContain("| unreachable | 500 | vast-a100-0, ");
  });

  it("stays readable as Markdown with the same text from 500 hosts", () => {
    const same = FIVE_HUNDRED.map((outcome) => ({
      ...outcome,
      kind: "healthy" as const,
      code: undefined,
      detail: "",
      notes: [],
    }));
    const text = renderMarkdown(makeRecap({ ...input, outcomes: same, debts: {}, previous: {} }));
    expect(text.split("\n").length).toBeLessThan(15);
    expect(text).toContain("and 488 more");
  });

  it("cuts a long error in its middle, and none of our own sentences", () => {
    const error = `the start${" word".repeat(120)}, and the cause`;
    const long = `${error}; rolled back, but it is not healthy either: ${error}`;
    const said = (kind: OutcomeKind) => {
      const one: Outcome = {
        host: "a",
        provider: "p",
        role: "worker",
        kind,
        detail: long,
        notes: [],
      };
      return renderText(makeRecap({ ...input, outcomes: [one], debts: {} }), 2000);
    };
    expect(said("failed")).toMatch(
      /the start word.*….*the cause; rolled back, but it is not healthy either: .*….*the cause\n/,
    );
    expect(said("held")).toContain(long);
  });

  it("wraps a word that is longer than the line", () => {
    const detail = `failed: ${"x".repeat(200)}`;
    const one: Outcome = {
      host: "a",
      provider: "p",
      role: "worker",
      kind: "failed",
      detail,
      notes: [],
    };
    const lines = renderText(makeRecap({ ...input, outcomes: [one], debts: {} }), 60).split("\n");
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(60);
    expect(lines.join("").split("x").length - 1).toBe(200);
  });
});

describe("debtsOf", () => {
  it("forgets a deferred host that has switched by itself, also if the run leaves it out", () => {
    const debt = { since: DAY, why: "deferred: training runs here" };
    const left = ["h1", "h2"].map((host) => ({ host, kind: "limited", detail: "" }) as Outcome);
    expect(debtsOf(left, { h1: debt, h2: debt }, DAY, ["h1"])).toEqual({ h2: debt });
  });

  it("keeps the date since when a host is pending, and forgets recovered hosts", () => {
    const previous = {
      c: { since: "2026-01-01T00:00:00.000Z", why: "older words" },
      b: { since: "2025-01-01T00:00:00.000Z", why: "was down" },
    };
    expect(debtsOf(outcomes, previous, DAY)).toEqual({
      c: { since: "2026-01-01T00:00:00.000Z", why: "unreachable: no answer | <b>" },
    });
  });
});
