/** The short form of `fleet status`, judged from hosts' facts as in the command. */

import { stripVTControlCharacters } from "node:util";
import { stringify } from "yaml";
import { adviserFor } from "../../cli/status/adviser";
import { judgeCode } from "../../cli/status/code";
import { exitCodeOf, type FleetStatus, judgeFleet } from "../../cli/status/fleetStatus";
import { repairStatus } from "../../cli/status/lastPass";
import { REMEDIES } from "../../cli/status/problems";
import { rolloutOf } from "../../cli/status/rollout";
import { renderScreen } from "../../cli/status/screen";
import { fleetCost, priceOf } from "../../components/features/monitoring/cost/cost";
import { type Notes } from "../../components/features/repair/notes";
import { type FailedCheck } from "../../components/fleet/checks/text";
import { factsOf } from "../../components/fleet/commandDecision";
import { type Problem } from "../../components/fleet/work/types";
import { type Facts } from "../../components/host/facts";
import { pathsFact } from "../../components/host/facts/network";
import { type ProbeResult } from "../../components/host/probe/types";
import { loadInventory } from "../../hosts/inventory";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { entryOf } from "../../lab/simulation/inventory";
import { expectGolden } from "../components/host/golden";
import { mistakeIn } from "../docs/fleetParser";
import { COMMIT, EXAMPLE_HOSTS, EXAMPLE_TIME, exampleStatus } from "./exampleStatus";
import { healthy } from "./mockFleet";

const OLD = "5d6e7f8".padEnd(40, "0");
const VOTERS = ["hetzner-1", "hetzner-2", "hetzner-3"];
const numbered = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${prefix}-${index + 1}`);
const LARGE = [
  ...VOTERS,
  ...numbered("lambda", 8),
  ...numbered("runpod", 6),
  ...numbered("vast", 28),
];
const PASS = {
  kind: "pass",
  at: "2026-12-01T09:26:00Z",
  told: [],
  lockedSince: null,
} satisfies Notes["pass"];
const workOf = (host: string) => EXAMPLE_HOSTS.find((one) => one.host === host)?.work;

type Change = Partial<Facts> | ProbeResult;
const { service, release } = healthy("");
const SILENT = { port: [], health: null, status: null };
const crashed = (lastError: string): Change => ({
  ...SILENT,
  service: service && { ...service, state: "failed" },
  lastError,
});
const OFF: Change = {
  class: "unreachable",
  kind: "timed-out",
  reason: "timed out",
  milliseconds: 1,
};
const at = (commit: string): Change => ({ source: { commit, dirty: false } });
const each = (names: readonly string[], change: Change) =>
  Object.fromEntries(names.map((name) => [name, change]));

interface Situation {
  readonly names?: readonly string[];
  readonly changes?: Readonly<Record<string, Change>>;
  /** Hosts whose disk is over the daemon's limit. */
  readonly full?: readonly string[];
  readonly notes?: Notes;
  readonly more?: Partial<FleetStatus>;
  readonly width?: number;
}

function probeOf(name: string, names: readonly string[], change: Change = {}): ProbeResult {
  if ("class" in change) return change;
  const facts = healthy(name);
  const view = { role: name === VOTERS[0] ? "leader" : "follower", leaderId: VOTERS[0] ?? "" };
  const alive = names.filter((other) => other !== name && VOTERS.includes(other));
  const health = facts.health && { ...facts.health, ...view };
  const status = facts.status && { ...facts.status, ...view, alive };
  const source = { commit: COMMIT, dirty: false };
  return {
    class: "ready",
    facts: { ...facts, health, status, source, ...change },
    milliseconds: 1,
  };
}

/** A fleet with a queue, prices and `p2p:repair`, so that every line of the summary is there. */
function look({ names = VOTERS, changes = {}, full = [], notes, more, width = 100 }: Situation) {
  const entries = names.map((name, index): [string, object] => [
    name,
    {
      ...entryOf(`h${index + 1}`),
      cost_per_hour: 0.25,
      ...(index === 0 ? { role: "coordinator" } : {}),
    },
  ]);
  const text = stringify({ p2p_voters: VOTERS, hosts: Object.fromEntries(entries) });
  const { plan, fleet } = loadInventory(text, "hosts.yaml");
  if (!plan || !fleet) throw new Error("no plan");
  const probes = new Map(names.map((name) => [name, probeOf(name, names, changes[name])]));
  const judged = judgeFleet([...plan.hosts.values()] as DeployHostPlan[], probes, plan);
  const hosts = judged.hosts.map((one) => {
    const isFull = full.includes(one.host);
    const work = workOf(isFull ? "vast-2" : one.host === VOTERS[0] ? one.host : "vast-1");
    return {
      ...one,
      since: "2026-11-30T22:05:00Z",
      price: priceOf(fleet.hosts.get(one.host)),
      ...(one.state === "HEALTHY" ? { work } : {}),
      ...(isFull ? { detail: `gets no work: ${work?.causes[0]?.text}` } : {}),
    };
  });
  const status: FleetStatus = {
    ...judged,
    hosts,
    tunnels: null,
    queue: exampleStatus().queue,
    cost: fleetCost(hosts, plan, fleet),
    rollout: rolloutOf(hosts, COMMIT),
    repair: repairStatus(notes ?? { pass: PASS }, { silentMinutes: 60 }, EXAMPLE_TIME),
    ...more,
  };
  const facts = new Map([...probes].map(([name, probe]) => [name, factsOf(probe)]));
  const adviser = adviserFor(
    plan.hosts,
    { status, probes, facts },
    () => ({}),
    judgeCode(plan, probes, COMMIT),
  );
  const screen = stripVTControlCharacters(renderScreen(status, adviser, width));
  for (const [command] of screen.matchAll(/(?<=npx )fleet .*?(?= &&|$)/gm))
    expect(mistakeIn({ words: command.split(" "), isWhole: true })).toBeUndefined();
  const lines = screen.trimEnd().split("\n");
  const said = screen.replace(/\s+/g, " ");
  const [, next = ""] = said.trimEnd().split(" Next: ");
  const listed = lines.slice(
    0,
    lines.findIndex((line) => line.startsWith("HOST")),
  );
  const problems = listed.filter((line) => /^(- | {4}\w)/.test(line));
  return { status, screen, lines, said, next, problems };
}

const THREE_PROBLEMS: Situation = {
  names: LARGE,
  changes: {
    ...each(
      ["vast-3", "vast-12", "vast-20"],
      crashed("ModuleNotFoundError: No module named 'psutil'"),
    ),
    ...each(["vast-7", "vast-8"], OFF),
  },
  full: ["lambda-2"],
};

describe("the golden screens", () => {
  // The command also names its stack, on standard error.
  it.each([
    ["status-healthy.txt", {}, 12 - 1],
    ["status-problems.txt", THREE_PROBLEMS, 40 - 1],
  ])("%s fits its number of lines at 100 columns", (name, situation, most) => {
    const { screen, lines } = look(situation);
    expectGolden(name, screen, __dirname);
    expect(lines.length).toBeLessThanOrEqual(most);
  });

  it.each([60, 80, 100])("only a command is wider than %i columns", (width) => {
    const { lines } = look({ ...THREE_PROBLEMS, width });
    expect(lines.filter((line) => line.length > width && !/^ +P2P_LIMIT/.test(line))).toEqual([]);
  });

  it("stays short if every host has another commit and another error", () => {
    const word = (index: number) =>
      String(index).replace(/\d/g, (digit) => "ghijklmnop"[+digit] ?? "");
    const changes = LARGE.map((name, index): [string, Change] => [
      name,
      { ...crashed(word(index)), ...at(String(index).padStart(7, "0")) },
    ]);
    const { lines, said } = look({ names: LARGE, changes: Object.fromEntries(changes) });
    expect(lines.length).toBeLessThan(55);
    expect(said).toMatch(
      /^45 problems need attention. .* and 37 more: --full shows all .* and 25 more rows: /,
    );
  });
});

describe("the problems", () => {
  it.each([
    ["timed-out", "no host answers, so check this machine's network and VPN first"],
    ["login-refused", "no host accepts the login, so check this machine's SSH key and agent first"],
  ] as const)("begin with this machine if every host is %s", (kind, text) => {
    const change: Change = { class: "unreachable", kind, reason: kind, milliseconds: 1 };
    const { said } = look({ changes: each(VOTERS, change) });
    expect(said).toContain(`are healthy. - ${text}`);
    expect(said).not.toMatch(/quorum|alive/);
  });

  it.each<[string, Situation, number, string, string]>([
    [
      "no quorum",
      { changes: each(VOTERS.slice(1), crashed("KeyError")) },
      3,
      "KeyError no quorum: it takes 2 of the 3 voters, and 1 is alive",
      "npx fleet logs hetzner-2",
    ],
    [
      "no leader",
      { changes: { "hetzner-1": crashed("KeyError") } },
      1,
      "- hetzner-1 (the leader): CRASHED since 2026-11-30 22:05 UTC: KeyError the fleet has no leader",
      "npx fleet logs hetzner-1",
    ],
    [
      "an open tunnel",
      { more: { tunnels: { open: ["a.example.com"], unknown: [] } } },
      1,
      "- open to everybody who knows the name: a.example.com",
      "Close the tunnels: npx fleet up",
    ],
    [
      "a host on another commit",
      { changes: { "hetzner-3": at(OLD) } },
      0,
      "- hetzner-3: it runs commit 5d6e7f8, and the voters run 9c41d7e",
      "npx fleet up --limit hetzner-3",
    ],
    [
      "a pin that no host has",
      { changes: each(VOTERS, at(OLD)) },
      0,
      "pins commit 9c41d7e, which has not been deployed yet; the voters run 5d6e7f8",
      `npx fleet deploy ${COMMIT} --wait-for-canary`,
    ],
    ["no pass", { notes: {} }, 0, "no pass has run yet", "Check the timer that runs the repair"],
    [
      "an old pass",
      { notes: { pass: { ...PASS, at: "2026-12-01T06:00:00Z" } } },
      0,
      "the last pass ran 3 h ago",
      "Check the timer",
    ],
    [
      "a pass with problems",
      { notes: { pass: { ...PASS, told: ["1"] } } },
      0,
      "4 min ago, and reported problems",
      "npx fleet repair --dry-run",
    ],
    [
      "a refused pass",
      {
        notes: {
          pass: { ...PASS, machine: "ops-1", hindrance: { outcome: "refused", why: "an edit" } },
        },
      },
      0,
      "failover is off, because passes on ops-1 are refused: an edit",
      "In the timer's checkout on ops-1",
    ],
    [
      "a refused pass of an older version",
      { notes: { pass: { ...PASS, actedAt: PASS.at } } },
      0,
      "failover is off, because passes are refused",
      "npx fleet repair --fetch",
    ],
    [
      "a rollback that no pass has met yet",
      {
        notes: {
          pass: PASS,
          rollback: { kind: "rollback", at: "2026-12-01T09:27:00Z", operator: "ada" },
        },
      },
      0,
      "failover is off, because passes are paused: ada ran fleet rollback",
      "npx fleet preview",
    ],
    [
      "a pause",
      {
        notes: {
          pass: PASS,
          pause: { kind: "pause", at: PASS.at, operator: "ada", isPaused: true },
        },
      },
      0,
      "ada paused it at 2026-12-01 09:26 UTC",
      "npx fleet repair --resume",
    ],
  ])("include %s", (_, situation, code, text, step) => {
    const { status, said, next } = look(situation);
    expect(said).toMatch(/^1 problem needs attention\. /);
    expect(next).toContain(step);
    expect(said).toContain(text);
    expect(exitCodeOf(status)).toBe(code);
  });

  const SELF_MENDING: Problem["kind"][] = ["job-abandoned", "result-waiting"];
  // The disk's fault comes from the host's facts, which name the mount.
  const KINDS = (Object.keys(REMEDIES) as Problem["kind"][]).filter(
    (kind) => !SELF_MENDING.includes(kind) && kind !== "storage-fails",
  );

  it.each(KINDS)("include each %s with a command", (kind) => {
    for (const host of [null, "hetzner-2", "a stranger"]) {
      const { said } = look({ more: { problems: [{ kind, host, text: "it is amiss" }] } });
      expect(said).toMatch(
        /^1 problem needs attention. .* - (.+: )?it is amiss .* Next: 1\. .* npx fleet /,
      );
    }
  });

  it.each(SELF_MENDING)("include %s without a step, because it mends itself", (kind) => {
    const { said, next } = look({
      more: { problems: [{ kind, host: "hetzner-2", text: "it is amiss" }] },
    });
    expect(said).toMatch(/^1 problem will mend itself\. .* it is amiss .* by itself/);
    expect(next).toBe("");
  });

  it("do not include a rollout that is under way", () => {
    const changes = {
      "hetzner-2": { release: { ...release, unfinished: true } },
      "hetzner-3": at(OLD),
    };
    expect(look({ changes }).said).toMatch(
      /^OK: .* rollout the stack's commit 9c41d7e runs on 1 of 3 hosts; hetzner-2 is switching /,
    );
  });

  it("do not include a drain, which is a note", () => {
    const drain = {
      since: "2026-01-02T03:04:05Z",
      operator: "ada",
      forwarder: "enforcing",
    } as const;
    expect(look({ changes: { "hetzner-2": { drain } } }).said).toMatch(
      /^OK: .* notes hetzner-2: drained/,
    );
  });

  it("cannot be faked by a host's text", () => {
    const { lines } = look({ changes: { "hetzner-2": crashed(`x\nOK: ${"y".repeat(600)}`) } });
    expect(lines.filter((line) => line.startsWith("OK"))).toEqual([]);
    expect(lines.length).toBeLessThan(21);
  });
});

describe("a failure of the network", () => {
  const [LEADER = "", ...OTHERS] = VOTERS;
  const names = [...VOTERS, "vast-1"];
  const failing = (name: string, hosts: string[]): FailedCheck => ({
    kind: "path",
    name,
    direction: "to",
    cause: "timed out",
    reason: "",
    hosts,
  });
  const paths = pathsFact.parse({
    watched: {},
    cutOff: [],
    waiting: [],
    mistake: null,
    error: null,
    absence: { leader: LEADER, missedSeconds: 200, heardSecondsAgo: 200 },
  });

  it("is one problem for each cause, with the failed paths below it", () => {
    const failedChecks = [failing("direct", [LEADER]), failing("tailscale", [LEADER, "vast-1"])];
    const { status, lines, problems } = look({
      names,
      changes: each(OTHERS, { paths }),
      more: { failedChecks },
    });
    expect(exitCodeOf(status)).toBe(1);
    expect(lines[0]).toMatch(/^2 problems need attention\.(?!.*leads)/);
    expect(problems).toEqual([
      "- the leader hetzner-1 is cut off: hetzner-2, hetzner-3 have had no path to it for 3 min",
      "    path direct to hetzner-1: timed out",
      "    path tailscale to hetzner-1: timed out",
      "- path tailscale to vast-1: timed out",
    ]);
  });

  it("names a worker without a path to the leader", () => {
    const { status, said } = look({ names, changes: { "vast-1": { paths } } });
    expect(exitCodeOf(status)).toBe(0);
    expect(said).toMatch(
      /- vast-1 has had no path to the leader hetzner-1 for 3 min .* Next: 1\. Restore a path from vast-1/,
    );
  });
});
