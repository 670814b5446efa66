/** Has the states in which a fleet spends hours after each change of code, and the troubles that befall it then. */

import { failingWith, inActivity, inWork } from "../workFacts";
import { type SimulatedScenario, type SimulatedWorld } from "../world";
import { crashing } from "./hosts";
import { deployedToAll, deployOf, healed, pinned, showing, typeAll } from "./parts";

/** CI applies a merged commit while every worker trains, so that it waits for a canary. */
export const merge = (world: SimulatedWorld, kind: "good" | "idle" = "good"): Promise<void> =>
  typeAll(world, pinned(world, kind));

/** Makes a change from another checkout, which this one does not pull. */
async function elsewhere({ project }: SimulatedWorld, change: () => Promise<void>): Promise<void> {
  const { pin } = project;
  await change();
  project.pin = pin;
}

async function colleaguesTrial(world: SimulatedWorld): Promise<void> {
  world.rest("w3");
  await elsewhere(world, () => typeAll(world, `${deployOf(world)} --limit w3`));
  world.trial = { host: "w3", code: world.fleet.commits.head };
}

const STARTS = {
  "while a merge waits": merge,
  "during a colleague's trial": colleaguesTrial,
  "before a pull": (world: SimulatedWorld) => elsewhere(world, () => deployedToAll(world)),
};

const stopped = (host: string): SimulatedScenario => ({
  title: `the daemon of ${host} is stopped`,
  arrange: (world) => (world.fleet.hosts.faults.set(host, "stopped"), `why ${host}`),
  until: ({ fleet }) => fleet.hosts.host(host).answers,
});

const pulls: SimulatedScenario["byHand"] = {
  asked: /git pull/,
  remedy: ({ project, fleet }) => (project.pin = { ...project.pin, commit: fleet.commits.head }),
};

const TROUBLES: readonly SimulatedScenario[] = [
  ...["h1", "h2", "w1"].map(stopped),
  {
    title: "only a run can install a new rental",
    arrange: (world) => (world.fleet.edit("w4", {}), "why w4"),
    cause: /not installed/,
    byHand: pulls,
    until: ({ fleet }) => fleet.commitOn("w4") !== undefined,
  },
];

function withLostRental(world: SimulatedWorld): void {
  world.fleet.hosts.faults.set("w2", "off");
}

export const FROM_STARTS: readonly SimulatedScenario[] = [
  ...Object.entries(STARTS).flatMap(([start, begin]) =>
    TROUBLES.map((trouble) => ({
      ...trouble,
      title: `${trouble.title} ${start}`,
      arrange: (world: SimulatedWorld) => begin(world).then(() => trouble.arrange(world)),
    })),
  ),
  {
    title: "status finds a colleague's trial",
    arrange: colleaguesTrial,
    endsOn: 1,
  },
  {
    title: "the Mac lacks the voters' commit during a colleague's trial",
    async arrange(world) {
      world.rest("w3");
      await typeAll(world, deployOf(world));
      await colleaguesTrial(world);
      return "why h1";
    },
    until: ({ fleet }) => fleet.commitOn("h1") === fleet.commitOn("h2"),
  },
  {
    title: "the Mac's printed installation is typed during a colleague's trial",
    async arrange(world) {
      world.rest("w3");
      const { text } = await world.type(deployOf(world).split(" "));
      await colleaguesTrial(world);
      return /fleet (install h1.*)/.exec(text)?.[1];
    },
    until: ({ fleet }) => fleet.commitOn("h1") === fleet.commitOn("h2"),
  },
  {
    title: "the healthy Mac is restarted",
    arrange(world) {
      world.suffer({ on: ["h2"], isOver: world.restartOf("h1") });
      return "restart h1";
    },
    untrue: /reboot|No answer/,
  },
  {
    title: "no job starts on one worker, three days after the last deploy",
    async arrange(world) {
      await deployedToAll(world);
      world.fleet.wait(3 * 24 * 60);
      world.rest("w3");
      showing("w3", inActivity({ jobStarts: failingWith(400) }), "OSError: no CUDA")(world);
    },
    cause: /no CUDA/,
    byHand: healed(/fix/),
    untrue: /fleet rollback/,
    endsOn: 2,
  },
  {
    title: "a rollback's retry is typed while the fix waits",
    async arrange(world) {
      await deployedToAll(world);
      withLostRental(world);
      const { text } = await world.type(["rollback"]);
      await typeAll(world, "install h1 --rollback");
      for (const name of ["w1", "w3"]) world.fleet.endJob(name);
      world.fleet.wait(10);
      await merge(world);
      world.fleet.hosts.faults.delete("w2");
      return /fleet (rollback --limit w2.*)/.exec(text)?.[1];
    },
    untrue: /source\.commit 1a|deploy 1a/,
    until: ({ fleet, pinned }) =>
      parseInt(pinned) === 3 && fleet.commitOn("w2") !== fleet.commits.all[1],
  },
  {
    title: "the Mac's printed rollback is typed while the fix waits",
    async arrange(world) {
      await deployedToAll(world);
      const { text } = await world.type(["rollback"]);
      await merge(world);
      return /fleet (install h1 --rollback.*)/.exec(text)?.[1];
    },
    untrue: /deploy 1a/,
    until: ({ fleet, pinned }) =>
      parseInt(pinned) === 3 && fleet.commitOn("h1") === fleet.commits.all[0],
  },
  {
    title: "a rollback is typed before the pull of a waiting merge",
    async arrange(world) {
      await deployedToAll(world);
      await elsewhere(world, () => merge(world));
      return "rollback";
    },
    cause: /nothing was changed/,
    endsOn: 2,
  },
  {
    title: "a rental dies while an edit waits for the trainings",
    async arrange(world) {
      const { fleet } = world;
      for (const name of fleet.workers) fleet.edit(name, { selfplay_enabled: false });
      await typeAll(world, "up", "install h1");
      for (const name of ["w1", "w3"]) world.suffer({ on: [name], isOver: world.restartOf(name) });
      const pause = fleet.pause.bind(fleet);
      fleet.pause = (milliseconds) => {
        if (milliseconds >= 1000) withLostRental(world);
        pause(milliseconds);
      };
    },
    lost: "w2",
  },
  {
    title: "the leader is gone for good",
    arrange: (world) => void world.fleet.hosts.faults.set("h1", "off"),
    cause: /let h2 lead .* after its last copy is lost: npx fleet leader h2 --write/,
    lost: "h1",
  },
  {
    title: "a voter has crashed beside a rental's full disk",
    arrange(world) {
      world.fleet.hosts.faults.set("h2", "stopped");
      showing("h2", crashing("KeyError: 'elo'"))(world);
      showing("w1", (facts) => ({
        ...inWork({ diskPercent: 100 })(facts),
        storage: [{ mount: "/", cause: "full" }],
      }))(world);
    },
    first: /logs h2/,
    until: () => true,
  },
  {
    title: "a model is a link on the leader",
    arrange: showing("w1", ({ transfers }) => {
      const error = "models/a.pth is a link that is not followed";
      const problems = [{ source: "h1", kind: "unlisted", error, seconds: 4000, persists: true }];
      const behind = { behindFiles: 0, behindBytes: 0, behindSeconds: 0, checkedSeconds: 9 };
      const rule = { name: "models", ...behind, copiedFiles: 0, copiedBytes: 0, failingSources: 1 };
      return {
        transfers: { ...transfers, copies: { running: true, rules: [{ ...rule, problems }] } },
      };
    }),
    first: /error on h1/,
    cause: /is a link/,
    byHand: healed(/error on h1/),
  },
];
