import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { lagOf } from "../../../../components/features/copies/lag";
import { copiesNotices } from "../../../../components/features/copies/notices";
import { renderRules } from "../../../../components/features/copies/part";
import { readSettings } from "../../../../components/fleet/settings/fleetSettings";
import { RINGRIFT_COPIES } from "../../../../components/ringrift/copies";
import { type FleetPlan } from "../../../../hosts/plan/types";

const { games: GAMES, "promoted-models": MODELS, "training-files": TRAINING } = RINGRIFT_COPIES;
/** Without the preset, a stack has only the rules that a test gives it. */
const PATHS = { ringrift: "false" };
const NO_PATHS = { paths: '{"enabled":false}' };
const HOSTS = [
  { name: "l", action: "deploy", coordinator: true, trains: true },
  { name: "gpu-1", action: "deploy", coordinator: false, trains: true },
  { name: "cpu-1", action: "deploy", coordinator: false },
];

function read(copies: unknown, others: Record<string, string> = PATHS) {
  const given: Record<string, string> = { ...others, copies: JSON.stringify(copies) };
  return readSettings({ names: Object.keys(given), get: (name) => given[name] });
}

function rulesByHost(copies: unknown): string[] {
  const { settings, mistakes } = read(copies);
  expect(mistakes).toEqual([]);
  return HOSTS.map((host) => {
    const text = renderRules(host, settings.copies) ?? '{"rules":[]}';
    return (JSON.parse(text) as { rules: { name: string }[] }).rules.map(({ name }) => name).join();
  });
}

/** The rule as a worker's copier gets it. */
function rendered(rule: object, keys: object = {}) {
  const host = { name: "w", coordinator: false, environment: {}, ...keys };
  const text = renderRules(host, read({ rule, candidates: "off" }).settings.copies);
  type Rule = { exclude: string[]; needsGpu?: boolean };
  return text === null ? undefined : (JSON.parse(text) as { rules: Rule[] }).rules[0];
}

describe("p2p:copies", () => {
  it.each([
    [{}, ["", "", ""]],
    [RINGRIFT_COPIES, ["candidates,games", "promoted-models,training-files", "promoted-models"]],
    [{ m: { ...MODELS, to: "cpu-*, l" }, candidates: "off" }, ["", "", "m"]],
    [{ m: { ...MODELS, to: ["trainers", "cpu-?"] }, g: false }, ["candidates", "m", "m"]],
  ])("gives each host its rules of %j", (copies, expected) => {
    expect(rulesByHost(copies)).toEqual(expected);
  });

  it.each<[string, object]>([
    ["into: expected a folder of its own below data/", { ...GAMES, into: undefined }],
    ...["models", "models/synced", "data", "data/../models", "/data/x"].map(
      (into): [string, object] => ["into: expected a folder of its own", { ...GAMES, into }],
    ),
    ...["data/training", "data/Training/x/", "data/models"].map((into): [string, object] => [
      "into: expected a folder outside",
      { ...GAMES, into },
    ]),
    ["into: expected a folder that is neither inside", { ...GAMES, into: "data/candidates/x" }],
    ["into: expected nothing with from: leader", { ...MODELS, into: "data/x" }],
    ["to: expected leader, the only receiver", { ...GAMES, to: "workers" }],
    ["to: expected workers, trainers or host patterns", { ...MODELS, to: "leader" }],
    ["from: expected leader or workers", { ...MODELS, from: "gpu-1" }],
    ["files: expected at least one pattern", { ...MODELS, files: [] }],
    ["files[0]: expected a pattern below models/", { ...MODELS, files: ["config/*.yaml"] }],
    ...["data/../.env.local", "data/**.db", "data/{a,b}", "data/x/"].map(
      (one): [string, object] => [
        "files[0]: expected a pattern without",
        { ...MODELS, files: [one] },
      ],
    ),
    ["quota: expected a size", { ...GAMES, quota: 20 }],
    ["interval: expected an integer", { ...GAMES, interval: "5m" }],
  ])("refuses a rule, with %s", (message, rule) => {
    expect(read({ r: rule }).mistakes).toEqual([
      expect.stringContaining(`p2p:copies.r.${message}`),
    ]);
  });

  it("is in the manual as fleet init writes it", () => {
    const page = readFileSync(join(__dirname, "../../../../docs/operate/transfers.md"), "utf8");
    const [example = ""] = /^p2p:copies:\n[^`]*/m.exec(page) ?? [];
    expect(parse(example)).toEqual({ "p2p:copies": RINGRIFT_COPIES });
  });

  it.each<[string, object, boolean | undefined | "no rule"]>([
    ["names a GPU", { trains: true }, undefined],
    ["names no GPU", {}, true],
    ["has training off", { jobSwitches: { training: false } }, "no rule"],
    ["has it off by the variable", { environment: { RINGRIFT_TRAINING_ENABLED: "0" } }, "no rule"],
    ["leads", { coordinator: true, jobSwitches: { training: true } }, "no rule"],
  ])("lets the copier look for a GPU, or not, if a host %s", (_, keys, expected) => {
    const rule = rendered(TRAINING, keys);
    expect(rule ? rule.needsGpu : "no rule").toBe(expected);
  });

  it("gives the copier a rule's exclusions", () => {
    expect(rendered({ ...TRAINING, exclude: ["tmp*"] })?.exclude).toEqual(["tmp*"]);
  });

  it("suggests a key", () => {
    expect(read({ r: { ...MODELS, exlude: [] } }).mistakes.join()).toContain("did you mean");
  });
});

it.each<[unknown, Record<string, string>, boolean, string | undefined]>([
  [{}, PATHS, false, "p2p:copies has no rules"],
  [{}, PATHS, true, undefined],
  [{}, NO_PATHS, false, undefined],
  [RINGRIFT_COPIES, PATHS, false, undefined],
  [RINGRIFT_COPIES, NO_PATHS, true, "without transfers: turn on the path forwarders"],
  [RINGRIFT_COPIES, { ...PATHS, inventoryCopy: "whole" }, true, "inventoryCopy to without-ssh"],
  [{ m: { ...MODELS, to: "gpu_*" } }, PATHS, true, "p2p:copies.m.to: gpu_* matches no worker"],
])("a run with %j and %j, told before: %s, says: %s", (copies, others, wasTold, notice) => {
  const hosts = new Map(HOSTS.map((host) => [host.name, host])) as unknown as FleetPlan["hosts"];
  expect(
    copiesNotices(read(copies, others).settings, { hosts, coordinator: "l" }, wasTold),
  ).toEqual(notice ? [expect.stringContaining(notice)] : []);
});

it("tells failures from problems that may pass", () => {
  const problem = (source: string, kind: string, persists: boolean) => ({
    source,
    kind,
    persists,
    error: kind,
    seconds: 700,
  });
  const rule = {
    name: "games",
    behindFiles: 2,
    behindBytes: 3 << 20,
    behindSeconds: 240,
    checkedSeconds: 5,
    copiedFiles: 0,
    copiedBytes: 0,
    failingSources: 1,
    problems: [
      problem("a", "open", true),
      problem("b", "disk", false),
      problem("c", "open", false),
    ],
  };
  expect(lagOf({ running: true, rules: [rule] })).toMatchObject({
    text: "2 files (3.0 MiB) behind for 4 min",
    failing: ["copy games from a, for 11 min: open", "copy games from b, for 11 min: disk"],
    waiting: ["copy games from c, for 11 min: open"],
  });
  expect(lagOf({ running: false, rules: [] }).failing).toEqual(["the copier is not running"]);
});
