/** Leadership in releases: who restarts for a move, and what the agent carries over a rollback. */

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { servicesPart } from "../../../../components/features/services/part";
import { leaderPart } from "../../../../components/fleet/leader/part";
import { isSpared } from "../../../../components/fleet/leader/spared";
import { copiesSettings } from "../../../../components/fleet/settings/features/copies";
import { assignLeader } from "../../../../components/fleet/state/leader";
import { renderActivate, renderPrepare } from "../../../../components/host/render";
import { restartsDaemon } from "../../../../components/host/restart";
import { type ActivatePresent } from "../../../../components/host/spec";
import { RINGRIFT_COPIES } from "../../../../components/ringrift/copies";
import { factsInOrder } from "../../../../lab/simulation/factsInOrder";
import { readServices } from "../../features/services/read";
import { planOf } from "../../host/plans";

const OPTIONS = { inventory: null, clusterToken: null };
const LOOP = { loop: { command: ["python", "loop.py"], hosts: "leader" } };
const BOTH = { ...LOOP, monitor: { command: ["python", "monitor.py"], hosts: "*" } };

interface Variant {
  readonly setting?: string;
  readonly forwarded?: boolean;
  readonly services?: object;
  readonly spared?: boolean;
}

/** The release of h4. */
function releaseWith(leader: string, variant: Variant = {}): ActivatePresent {
  const { setting = "old", forwarded = false, services = {}, spared = false } = variant;
  const coordinator = leader === "h4";
  const host = planOf({
    coordinator,
    forwarded,
    environment: { SETTING: setting, RINGRIFT_IS_COORDINATOR: String(coordinator) },
    nodeConf: {
      COORDINATOR_URL: `http://${leader}:8770`,
      IS_COORDINATOR: String(coordinator),
      RELAY_MODE: setting,
    },
  });
  const parts = [
    leaderPart(host, assignLeader(leader), true, spared && !coordinator),
    servicesPart(readServices(services), host),
  ];
  return renderActivate(host, { ...OPTIONS, parts });
}

/** Evaluates a Python expression of `a` and `b` for each pair of releases, in the agent. */
function inAgent(expression: string, pairs: readonly (readonly ActivatePresent[])[]): unknown[] {
  const program = `import json, sys
from agent.release import leadership, release
from agent.system import files
print(json.dumps([${expression} for a, b in json.load(sys.stdin)]))`;
  const { stdout, stderr } = spawnSync("python3", ["-Bc", program], {
    cwd: join(__dirname, "..", "..", "..", "..", "payload"),
    input: JSON.stringify(pairs.map((pair) => pair.map(({ release }) => release))),
    encoding: "utf8",
  });
  expect(stderr).toBe("");
  return JSON.parse(stdout) as unknown[];
}

it("a rollback gives the earlier release as it would be with the present leader", () => {
  const variants: Variant[] = [
    {},
    { forwarded: true, spared: true, services: BOTH },
    { services: LOOP },
  ];
  const moves = [
    ["h1", "h4"],
    ["h4", "h1"],
    ["h1", "h2"],
    ["h4", "h4"],
  ] as const;
  const cases = variants.flatMap((variant) => moves.map(([from, to]) => ({ variant, from, to })));
  const pairs = cases.map(({ variant, from, to }) => [
    releaseWith(from, variant),
    releaseWith(to, { ...variant, setting: "new" }),
  ]);
  expect(inAgent("leadership.carry(a, b)", pairs)).toEqual(
    cases.map(({ variant, to }) => releaseWith(to, variant).release),
  );
});

describe("a worker", () => {
  function restarts(installed: ActivatePresent, wanted: ActivatePresent): boolean {
    const facts = factsInOrder(renderPrepare(planOf(), OPTIONS), installed);
    const digest = "files.digest_of(release.start_of(leadership.without_leader_name(a)))";
    const [startsWithoutLeader] = inAgent(digest, [[installed, wanted]]) as string[];
    return restartsDaemon(wanted, { ...facts, release: { ...facts.release, startsWithoutLeader } });
  }
  const spared = { spared: true };

  it.each([
    ["restarts for a move without copies", releaseWith("h1"), releaseWith("h2"), true],
    ["keeps running when it gets copies", releaseWith("h1"), releaseWith("h1", spared), false],
    ["also if the leader moves in that run", releaseWith("h1"), releaseWith("h2", spared), false],
    ["keeps running in a later move", releaseWith("h1", spared), releaseWith("h2", spared), false],
    ["restarts when it loses its copies", releaseWith("h2", spared), releaseWith("h2"), true],
  ])("%s", (_, installed, wanted, expected) => {
    expect(restarts(installed, wanted)).toBe(expected);
  });

  const rule = (files: string, to = "workers") => ({ own: { from: "leader", to, files: [files] } });
  it.each<[string, object, object, boolean]>([
    ["with RingRift's rules", RINGRIFT_COPIES, {}, true],
    ["that does not train", rule("data/training/*.npz", "gpu-*"), { trains: false }, true],
    ["that the rule leaves out", rule("data/training/*.npz", "gpu-*"), {}, false],
    ["that the rule names", rule("data/**/*.npz", "h*"), {}, true],
    ["with copies of models only", rule("models/*.pth"), {}, false],
    ["with copies of other files there", rule("data/training/*.json"), {}, false],
    ["that leads", RINGRIFT_COPIES, { coordinator: true }, false],
  ])("%s is spared or not", (_, rules, changes, expected) => {
    const copies = copiesSettings.copies.parse(rules);
    const settings = { copies, transfers: true, paths: {}, inventoryCopy: "without-ssh" };
    const host = planOf({ trains: true, ...changes });
    expect(isSpared(host, settings as Parameters<typeof isSpared>[1])).toBe(expected);
  });
});
