import { errorLines, sinceStart } from "../../../cli/shared/health/sinceStart";
import { notesOf } from "../../../components/fleet/run/warnings";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import { parseFacts, parseVerdict } from "../../../components/host/verdict";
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

  it("removes terminal control characters, and cuts long texts in their middle", () => {
    const result = parseVerdict(
      withChange({ error: `\u001b[2Jgone\u0007\u202e${"x".repeat(5000)}: the cause` }),
    );
    expect(result.ok && result.value.error).toBe(
      `gone${"x".repeat(596)}…${"x".repeat(588)}: the cause`,
    );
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
  const specs = {
    prepare: renderPrepare(planOf(), options),
    activate: renderActivate(planOf(), options),
  };
  const facts = factsInOrder(specs.prepare, specs.activate);

  it("returns valid facts unchanged", () => {
    expect(parseFacts(JSON.stringify(facts))).toEqual({ ok: true, value: facts });
  });

  it("limits lists and records from a host", () => {
    const many = Object.fromEntries(
      Array.from({ length: 999 }, (_, i) => [`m${i}`, "x".repeat(999)]),
    );
    const result = parseFacts(JSON.stringify({ ...facts, missing: many }).repeat(3));
    expect(result).toEqual({ ok: false, error: "facts: more than 2359296 bytes" });
    const fewer = Object.fromEntries(Object.entries(many).slice(0, 100));
    const cut = parseFacts(JSON.stringify({ ...facts, missing: fewer }));
    expect(cut.ok && Object.keys(cut.value.missing).length).toBe(64);
    expect(cut.ok && cut.value.missing["m0"]).toBe(`${"x".repeat(150)}…${"x".repeat(149)}`);
  });

  it("keeps every node of a large fleet", () => {
    const names = Array.from({ length: 2000 }, (_, index) => `n${index}`.padEnd(100, "x"));
    const status = {
      ...facts.status,
      alive: names,
      disks: Object.fromEntries(names.map((name) => [name, 80])),
    };
    const unmanaged = names.map((name) => ({ name, address: null }));
    const problem = { state: "fails", reason: "refused", peers: names };
    const checks = { forwarder: null, monitor: { problems: [problem], alertmanager: null } };
    const large = { ...facts, status, unmanaged, checks, refusedWork: names, listedNodes: names };
    expect(parseFacts(JSON.stringify(large))).toEqual({ ok: true, value: large });
  });

  it("names what the agent has left out, and the lists that it cuts itself", () => {
    const traces = Array.from({ length: 65 }, (_, index) => `/opt/${index}`);
    const result = parseFacts(JSON.stringify({ ...facts, traces, omitted: ["work"] }));
    if (!result.ok) throw new Error(result.error);
    const said = "its report is too long, and lacks: work, the end of traces";
    expect(notesOf(specs, result.value)).toContainEqual({ text: said });
    expect(errorLines(sinceStart(result.value))).toEqual([said]);
  });

  it("passes on the agent's reason for sending no facts", () => {
    const error = "they have more than 2 MiB, and their largest part is `status`";
    expect(parseFacts(JSON.stringify({ error }))).toEqual({ ok: false, error: `facts: ${error}` });
  });
});
