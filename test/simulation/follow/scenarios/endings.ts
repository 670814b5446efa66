/** Has scenarios for the endings of the commands in the team's walk. */

import { type SimulatedScenario } from "../world";
import { CHECKS_MACHINE } from "./hosts";
import { deployed, deployedToAll, deployOf, healed, mended, pinned, typeAll } from "./parts";
import { ROLLBACKS } from "./rollbacks";

/** The operator reverts the bad commit in the daemon's repository, and pins the result in place of a bad pin. */
const FIXED: SimulatedScenario["byHand"] = {
  asked: /\b(fix|revert)\b/i,
  remedy: (world) =>
    world.fleet.qualities.get(world.pinned) === "good"
      ? world.fleet.push("good")
      : pinned(world, "good"),
};

const DEPLOYS: readonly SimulatedScenario[] = [
  {
    title: "a deploy has an idle canary",
    arrange: (world) => (world.rest("w3"), deployOf(world)),
    first: /install h1/,
    untrue: /To try again|not run the newest release/i,
    endsOn: 2,
  },
  {
    title: "a deploy finds every worker training",
    arrange: (world) => deployOf(world),
    first: /--wait-for-canary/,
    endsOn: 2,
  },
  {
    title: "a deploy's commit crashes on the canary",
    arrange: (world) => (world.rest("w3"), deployOf(world, "crashing")),
    cause: /has exited/,
    byHand: FIXED,
  },
  {
    title: "a deploy's commit asks for no work on the canary",
    arrange: (world) => (world.rest("w3"), deployOf(world, "idle")),
    cause: /no work|any work|for work/,
    byHand: FIXED,
    untrue: /activate: comparison/,
  },
  {
    title: "a deploy changes only the README",
    arrange: (world) => deployOf(world, "README"),
    endsOn: 2,
  },
  {
    title: "a deploy comes before the push",
    arrange: () => "deploy main",
    untrue: /Deployed /,
    asksNothing: true,
  },
  {
    title: "a deploy is limited to one worker",
    arrange: (world) => (world.rest("w3"), `${deployOf(world)} --limit w3`),
    endsOn: 2,
  },
  {
    title: "a deploy ends one worker's training on purpose",
    arrange: (world) => `${deployOf(world)} --limit w3 --end-jobs`,
    endsOn: 2,
  },
  {
    title: "a deploy returns to an earlier commit",
    arrange: (world) => deployed(world).then(() => "deploy 1aaaaaa"),
    endsOn: 1,
  },
  {
    title: "a deploy misses a dead rental",
    arrange(world) {
      world.fleet.hosts.faults.set("w2", "off");
      world.rest("w3");
      return deployOf(world);
    },
    lost: "w2",
    first: /install h1/,
    endsOn: 2,
  },
  {
    title: "a deploy finds the only idle worker broken",
    arrange(world) {
      world.rest("w3");
      world.fleet.breakHost("w3");
      return deployOf(world);
    },
    lost: "w3",
    endsOn: 2,
  },
  {
    title: "a deploy follows a retirement",
    arrange(world) {
      world.fleet.retire("w2");
      world.rest("w3");
      return deployOf(world);
    },
    endsOn: 2,
  },
];

const UPS: readonly SimulatedScenario[] = [
  { title: "an up finds nothing to do", arrange: () => "up", asksNothing: true },
  { title: "the first up leaves the Mac out", isNew: true, arrange: () => "up" },
  {
    title: "an up ships a merged commit",
    arrange: (world) => (world.rest("w3"), pinned(world, "good")),
    first: /install h1/,
    endsOn: 2,
  },
  {
    title: "an up with a merged commit finds every worker training",
    arrange: (world) => pinned(world, "good"),
    untrue: /A later up ships it if/,
    endsOn: 2,
  },
  {
    title: "an up's commit crashes on the canary",
    arrange: (world) => (world.rest("w3"), pinned(world, "crashing")),
    cause: /has exited/,
    byHand: FIXED,
  },
  {
    title: "an up changes a setting while every worker trains",
    arrange({ project }) {
      project.pin = { ...project.pin, step: "1" };
      return "up";
    },
  },
  {
    title: "an up is repeated while two trainers wait to switch",
    arrange: (world) => deployed(world).then(() => "up"),
    asksNothing: true,
  },
  {
    title: "an up follows two workers' own switches",
    arrange: (world) => deployedToAll(world).then(() => "up"),
    untrue: /Caught up/,
    asksNothing: true,
  },
  {
    title: "an up is limited to one worker",
    arrange: (world) => (world.rest("w3"), `${pinned(world, "good")} --limit w3`),
    endsOn: 2,
  },
  {
    title: "an up adds a rental",
    arrange: (world) => (world.fleet.edit("w4", {}), "up"),
  },
  {
    title: "an up cannot reach a worker",
    arrange: (world) => (world.fleet.hosts.faults.set("w1", "off"), "up"),
    cause: /unreachable|no answer/,
    byHand: mended(CHECKS_MACHINE, "w1"),
  },
  {
    title: "an up finds a rental's folder without git",
    arrange(world) {
      const text = "/srv/r is not empty and not a checkout; move it away, or remove p2p:source";
      world.fleet.edit("w4", {});
      world.suffer({ on: ["w4"], facts: () => ({ refusals: [{ step: "source", text }] }) });
      return "up";
    },
    cause: /not empty and not a checkout/,
    byHand: healed(/\bmove\b/i),
  },
  {
    title: "an up finds local changes in a worker's checkout",
    arrange(world) {
      world.rest("w3");
      world.rest("w1");
      world.fleet.hosts.faults.set("w1", "local work");
      return pinned(world, "good");
    },
    cause: /local changes/,
    byHand: mended(/commit|stash|local changes/i, "w1"),
    endsOn: 2,
  },
  {
    title: "an up finds a worker's disk full",
    arrange(world) {
      world.rest("w3");
      world.rest("w1");
      world.fleet.hosts.faults.set("w1", "full disk");
      world.suffer({ on: ["w1"], facts: () => ({ storage: [{ mount: "/", cause: "full" }] }) });
      return pinned(world, "good");
    },
    cause: /No space left/,
    byHand: mended(/\b(free|delete|make room|remove)\b/i, "w1"),
    endsOn: 2,
  },
];

const OTHERS: readonly SimulatedScenario[] = [
  {
    title: "an installation finds a trainer that has missed the deploy",
    async arrange(world) {
      world.fleet.hosts.withoutSsh.add("w1");
      world.rest("w3");
      await typeAll(world, deployOf(world));
      world.fleet.hosts.withoutSsh.clear();
      return "install h1";
    },
    endsOn: 2,
  },
  {
    title: "a restart finds a training",
    arrange(world) {
      world.suffer({ on: ["w1"], isOver: world.restartOf("w1") });
      return "restart w1";
    },
    cause: /deferred/,
  },
];

export const ENDINGS = [...DEPLOYS, ...UPS, ...ROLLBACKS, ...OTHERS];
