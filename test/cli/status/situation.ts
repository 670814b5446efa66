/** Renders the forms of `fleet status` for an invented fleet, judged from its hosts' facts as in the command. */

import { stripVTControlCharacters } from "node:util";
import { stringify } from "yaml";
import { adviserFor } from "../../../cli/shared/advice/adviser";
import { judgeCode } from "../../../cli/shared/health/code";
import { type FleetStatus, judgeFleet } from "../../../cli/shared/health/fleetStatus";
import { repairStatus } from "../../../cli/shared/health/lastPass";
import { rolloutOf } from "../../../cli/shared/health/rollout";
import { renderPage } from "../../../cli/status/page";
import { renderScreen } from "../../../cli/status/screen";
import { fleetCost, priceOf } from "../../../components/features/monitoring/cost/cost";
import { type RepairRecords } from "../../../components/features/repair/records";
import { factsOf } from "../../../components/fleet/conditions/commandDecision";
import { type Facts } from "../../../components/host/facts";
import { type ProbeResult } from "../../../components/host/probe/types";
import { loadInventory } from "../../../hosts/inventory";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { entryOf } from "../../../lab/simulation/inventory";
import { mistakeIn } from "../../docs/fleetParser";
import { COMMIT, EXAMPLE_HOSTS, EXAMPLE_TIME, exampleStatus } from "../exampleStatus";
import { healthy } from "../mockFleet";

export const OLD = "5d6e7f8".padEnd(40, "0");
export const VOTERS = ["hetzner-1", "hetzner-2", "hetzner-3"];
const numbered = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${prefix}-${index + 1}`);
export const LARGE = [
  ...VOTERS,
  ...numbered("lambda", 8),
  ...numbered("runpod", 6),
  ...numbered("vast", 28),
];
export const PASS = {
  kind: "pass",
  at: "2026-12-01T09:26:00Z",
  told: [],
  lockedSince: null,
} satisfies RepairRecords["pass"];
const workOf = (host: string) => EXAMPLE_HOSTS.find((one) => one.host === host)?.work;

export type Change = Partial<Facts> | ProbeResult;
const { service } = healthy("");
const SILENT = { port: [], health: null, status: null };
export const crashed = (lastError: string): Change => ({
  ...SILENT,
  service: service && { ...service, state: "failed" },
  lastError,
});
export const OFF: Change = {
  class: "unreachable",
  kind: "timed-out",
  reason: "timed out",
  milliseconds: 1,
};
export const at = (commit: string): Change => ({ source: { commit, dirty: false } });
export const each = (names: readonly string[], change: Change) =>
  Object.fromEntries(names.map((name) => [name, change]));

export interface Situation {
  readonly names?: readonly string[];
  readonly changes?: Readonly<Record<string, Change>>;
  /** Hosts whose disk is over the daemon's limit. */
  readonly full?: readonly string[];
  readonly notes?: RepairRecords;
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
export function look({
  names = VOTERS,
  changes = {},
  full = [],
  notes,
  more,
  width = 100,
}: Situation) {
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
      ...(one.state === "HEALTHY" ? { work: one.work ?? work } : {}),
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
  const page = renderPage(status, EXAMPLE_TIME, undefined, adviser);
  return { status, adviser, screen, page, lines, said, next, problems };
}
