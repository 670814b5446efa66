/** The commands during which one worker lies, each with the fleet that it finds. */

import { NO_FORWARDERS } from "../stack";
import { commitOf, type Fleet, LIAR, type Outcome } from "./fleet";

export interface Situation {
  readonly name: string;
  readonly prepare: (fleet: Fleet) => Promise<void>;
  readonly act: (fleet: Fleet) => Promise<void>;
  /** A part of the outcome without a lie, which shows that the situation is what its name says. */
  readonly expected: Outcome;
  /** Goes on after the command, so that the worker can also report what hosts will only report later. */
  readonly goOn?: (fleet: Fleet) => Promise<void>;
}

/** These commits have been deployed, and w3 has begun a training. */
async function inUse(fleet: Fleet, commits = [1, 2]): Promise<void> {
  fleet.stack.settings = {
    repair: "on",
  };
  for (const number of commits) await fleet.deploy(number);
  fleet.stack.hosts.faults.set("w3", "training");
}

/** Makes every host report the Mac h4 as reached with this folder, or as out of reach. */
function seeMac(fleet: Fleet, folder?: string): void {
  const h4 = folder
    ? { active: "direct", up: ["direct"], down: {}, daemon: "up", folder }
    : { active: null, up: [], down: {}, daemon: null };
  fleet.addedFacts = (_, { paths }) => (paths ? { paths: { ...paths, watched: { h4 } } } : {});
}

export const SITUATIONS: readonly Situation[] = [
  {
    name: "a deploy",
    prepare: inUse,
    act: (fleet) => fleet.deploy(3),
    expected: { "h1 commit": '"3a"', "w3 commit": '"2a"', "w3 drained": "true" },
  },
  {
    name: "a deploy of code that asks for no work",
    async prepare(fleet) {
      await inUse(fleet);
      fleet.stack.hosts.idleCommits.add(commitOf(3));
    },
    act: (fleet) => fleet.deploy(3),
    expected: { "h1 commit": '"2a"', "g1 restarted": "true" },
    async goOn(fleet) {
      fleet.stack.hosts.idleCommits.clear();
      for (const number of [3, 4]) await fleet.deploy(number);
    },
  },
  {
    name: "a run without changes",
    prepare: inUse,
    act: (fleet) => fleet.up(),
    expected: { "h1 restarted": "false", "w3 drained": "false" },
    async goOn(fleet) {
      await fleet.rollBack();
      await fleet.up();
    },
  },
  {
    name: "a rollback",
    prepare: (fleet) => inUse(fleet, [1, 2, 3]),
    act: (fleet) => fleet.rollBack(),
    expected: { pin: '"2a"', "h1 commit": '"2a"', "w3 drained": "true" },
    goOn: (fleet) => fleet.up(),
  },
  {
    name: "a rollback of that worker",
    prepare: inUse,
    act: (fleet) => fleet.rollBack(LIAR),
    expected: { "h1 commit": '"2a"' },
  },
  {
    name: "a pass of repair",
    async prepare(fleet) {
      await inUse(fleet);
      const { faults } = fleet.stack.hosts;
      faults.set("w4", "off");
      await fleet.deploy(3);
      faults.delete("w4");
      faults.set("h1", "stopped");
    },
    act: (fleet) => fleet.pass(),
    expected: { "h1 runs": "true", "w4 commit": '"3a"' },
  },
  {
    name: "a move of the leader to a Mac that is not installed",
    async prepare(fleet) {
      await inUse(fleet);
      fleet.stack.edit("h4", { p2p_managed: false, supervisor: "launchd" });
      seeMac(fleet);
      await fleet.up();
      fleet.stack.leader = "h4";
      await fleet.up();
    },
    act: (fleet) => fleet.up(),
    expected: { "h1 restarted": "false" },
    goOn(fleet) {
      seeMac(fleet, fleet.stack.outputs.hosts?.["h4"]?.folder?.digest);
      return fleet.up();
    },
  },
  {
    name: "a new token that one voter lacks",
    async prepare(fleet) {
      fleet.stack.settings = { ...NO_FORWARDERS };
      await fleet.deploy(1);
      fleet.stack.hosts.withoutSsh.add("h3");
      Object.assign(fleet.stack.settings, { clusterToken: "t".repeat(32), requireAuth: true });
    },
    act: (fleet) => fleet.up(),
    expected: { "h1 restarted": "false" },
    async goOn(fleet) {
      fleet.stack.hosts.withoutSsh.clear();
      await fleet.up();
      await fleet.up();
    },
  },
];
