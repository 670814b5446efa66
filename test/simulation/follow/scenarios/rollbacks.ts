/** Has scenarios for the endings of `fleet rollback`. */

import { type SimulatedScenario } from "../world";
import { deployed, deployedToAll, deployOf, pinned, typeAll } from "./parts";

export const ROLLBACKS: readonly SimulatedScenario[] = [
  {
    title: "a rollback leaves the Mac and a dead rental",
    async arrange(world) {
      await deployedToAll(world);
      world.fleet.hosts.faults.set("w2", "off");
      return "rollback";
    },
    lost: "w2",
    first: /leader.*install h1 --rollback/,
    endsOn: 1,
    isQuick: true,
  },
  {
    title: "a rollback cancels the trainers' switches",
    arrange: (world) => deployed(world).then(() => "rollback"),
    first: /install h1 --rollback/,
    endsOn: 1,
  },
  {
    title: "a rollback returns to a commit that the trainers have skipped",
    async arrange(world) {
      await deployed(world);
      await deployed(world);
      return "rollback";
    },
    endsOn: 2,
  },
  {
    title: "a rollback takes back a trial on one worker",
    async arrange(world) {
      world.rest("w3");
      await typeAll(world, `${deployOf(world)} --limit w3`);
      return "rollback";
    },
    endsOn: 1,
  },
  {
    title: "a rollback makes the run that the trainers need",
    async arrange(world) {
      await deployed(world);
      await deployed(world);
      return "rollback --deploy";
    },
    endsOn: 2,
  },
  {
    title: "a rollback cannot reach the only worker of a trial",
    async arrange(world) {
      await deployed(world);
      await typeAll(world, `${deployOf(world)} --limit w3`);
      world.fleet.hosts.withoutSsh.add("w3");
      return "rollback";
    },
    lost: "w3",
    endsOn: 2,
  },
  {
    title: "a rollback names one worker",
    arrange: (world) => deployed(world).then(() => "rollback w3"),
  },
  {
    title: "a rollback was printed before a later deploy",
    async arrange(world) {
      await deployed(world);
      const { text } = await world.type(["rollback"]);
      await typeAll(world, "install h1 --rollback");
      await deployed(world);
      return /fleet (install h1 --rollback.*)/.exec(text)?.[1];
    },
    endsOn: 3,
  },
  {
    title: "a rollback is repeated",
    async arrange(world) {
      await deployedToAll(world);
      await typeAll(world, "rollback", "install h1 --rollback");
      return "rollback";
    },
    cause: /checkout .*out of date/,
    // This checkout has made the rollback, so a pull brings nothing.
    byHand: { asked: /\bpull\b/i, remedy: () => undefined },
    endsOn: 1,
  },
  {
    title: "a rollback is repeated in a checkout that has not pulled",
    async arrange(world) {
      await deployedToAll(world);
      const { pin } = world.project;
      await typeAll(world, "rollback", "install h1 --rollback");
      world.project.pin = pin;
      return "rollback";
    },
    endsOn: 1,
  },
  {
    title: "a rollback finds a merged commit that no host has",
    async arrange(world) {
      await deployedToAll(world);
      await typeAll(world, pinned(world, "good"));
      return "rollback";
    },
  },
  {
    title: "a rollback takes back a setting",
    async arrange(world) {
      const { project } = world;
      world.rest("w3");
      project.pin = { ...project.pin, step: "1" };
      await typeAll(world, "up", "install h1");
      return "rollback";
    },
    cause: /setting/,
    byHand: {
      asked: /setting/,
      remedy: ({ project }) => (project.pin = { ...project.pin, step: "0" }),
    },
  },
];
