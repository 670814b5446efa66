import { parseFacts, parseVerdict } from "../../../components/host/verdict";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import { factsInOrder } from "../../../lab/simulation/factsInOrder";
import { planOf } from "./plans";

const verdict = {
  phase: "activate",
  node: "h4",
  ok: true,
  outcome: "ok",
  steps: [{ name: "port", status: "ok" }],
  notes: [],
};
const withChange = (changes: object): string => JSON.stringify({ ...verdict, ...changes });

describe("parseVerdict", () => {
  it("reads the verdict after any output of a login script", () => {
    expect(parseVerdict(`Welcome!\n${JSON.stringify(verdict)}\n`)).toEqual({
      ok: true,
      value: verdict,
    });
  });

  it.each(["login> ", "in {1} > ", "\u001b[0m"])(
    "reads it after other text on its line: %j",
    (before) => {
      const output = `Welcome!\n${before}${JSON.stringify(verdict)}\r\nBye\n`;
      expect(parseVerdict(output)).toEqual({ ok: true, value: verdict });
    },
  );

  it.each([
    ["on its line", (line: string) => `{"motd":{"disk":"71 %"}}${line}\n`],
    ["before it, and text on its line", (line: string) => `{"motd":1}\nWelcome! ${line}\n`],
    ["after it", (line: string) => `${line}\n{"session":"closed"}\n`],
  ])("ignores other JSON %s", (_where, around) => {
    expect(parseVerdict(around(JSON.stringify(verdict)))).toEqual({ ok: true, value: verdict });
  });

  it("reads a step that is only a name as a change, and one without a status as in order", () => {
    const result = parseVerdict(withChange({ steps: ["files", { name: "port" }] }));
    expect(result.ok && result.value.steps).toEqual([
      { name: "files", status: "changed" },
      { name: "port", status: "ok" },
    ]);
  });

  it("removes terminal control characters, and cuts long texts", () => {
    const result = parseVerdict(
      withChange({ error: `\u001b[2Jgone\u0007\u202e${"x".repeat(5000)}` }),
    );
    expect(result.ok && result.value.error).toBe(`gone${"x".repeat(1196)}`);
  });

  it("drops steps beyond a limit, and unknown keys", () => {
    const steps = Array.from({ length: 200 }, () => verdict.steps[0]);
    const result = parseVerdict(withChange({ steps, planted: "x" }));
    expect(result.ok && result.value.steps.length).toBe(80);
    expect(result.ok && "planted" in result.value).toBe(false);
  });

  it.each([
    ["", "verdict: no JSON in the output"],
    ["Permission denied\n", "verdict: no JSON in the output, which begins with: Permission denied"],
    ["{broken\n", "verdict: not JSON: {broken"],
    [withChange({ ok: "yes" }), "verdict: ok: Invalid input: expected boolean, received string"],
    ["{".repeat(300 * 1024), "verdict: more than 262144 bytes"],
  ])("reports %p", (output, error) => {
    expect(parseVerdict(output)).toEqual({ ok: false, error });
  });
});

describe("parseFacts", () => {
  const options = { inventory: null, clusterToken: null };
  const facts = factsInOrder(renderPrepare(planOf(), options), renderActivate(planOf(), options));

  it("returns valid facts unchanged", () => {
    expect(parseFacts(JSON.stringify(facts))).toEqual({ ok: true, value: facts });
  });

  it("limits lists and records from a host", () => {
    const many = Object.fromEntries(
      Array.from({ length: 999 }, (_, i) => [`m${i}`, "x".repeat(999)]),
    );
    const result = parseFacts(JSON.stringify({ ...facts, missing: many }).slice(0, 1 << 20));
    expect(result).toEqual({ ok: false, error: "facts: more than 262144 bytes" });
    const fewer = Object.fromEntries(Object.entries(many).slice(0, 100));
    const cut = parseFacts(JSON.stringify({ ...facts, missing: fewer }));
    expect(cut.ok && Object.keys(cut.value.missing).length).toBe(64);
    expect(cut.ok && cut.value.missing["m0"]).toBe("x".repeat(300));
  });
});
