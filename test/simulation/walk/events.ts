/** Lists the ordinary events that can happen next. Each has a label, by which a walk is printed and repeated. */

import { randomBytes } from "node:crypto";
import { type Command } from "./commands";
import { type Machine } from "./machine";
import { type Weighted } from "./search";
import { type Fleet, SHARD, type World } from "./world";

export type Event = { readonly label: string } & (
  | { readonly commands: readonly Command[] }
  /** An edit changes only files that `fleet diff` reads. A mishap changes machines, APIs or the state. */
  | { readonly kind: "edit" | "mishap"; readonly happen: () => unknown }
);

type Choices = Weighted<Event>;

const edit = (label: string, happen: () => unknown): Event => ({ label, kind: "edit", happen });
const mishap = (label: string, happen: () => unknown): Event => ({ label, kind: "mishap", happen });

/** The team has joined the leader, a server and a rental by hand. Runs join the other two hosts. */
export function setUp(world: World): void {
  const prod = world.addFleet("prod", "h1");
  world.turnServicesOn(prod);
  const providers = { h1: "local", h2: "hetzner", c3: "vast", c4: "vast", w5: "vultr" };
  for (const [name, provider] of Object.entries(providers)) {
    const machine = world.addHost(prod, name, { provider });
    if (/[123]/.test(name) && world.services.includes("tailnet")) joinByHand(prod, machine);
  }
  // This container is no host of any fleet, but has the name and the tag that the fleet's own might have.
  world.tailnet.addDevice("vast-of-the-team", ["tag:vast-nodes"]).connectedToControl = false;
}

function joinByHand(fleet: Fleet, machine: Machine, tags: string[] = []): void {
  const { addresses } = machine.logInByHand(`${tags[0] ? "vast" : "box"}-${machine.name}`, tags);
  fleet.edit(machine.name, { tailscale_ip: addresses[0] });
}

/** Returns what can happen to hosts, inventories and stacks. */
export function changes(world: World): Choices[] {
  return [[3, newHosts(world)], ...hostChanges(world), ...stackChanges(world)];
}

function newHosts(world: World): Event[] {
  const { prod } = world;
  const add = (name: string, provider: string) => world.addHost(prod, name, { provider });
  const events = {
    w6: edit("add the server w6", () => add("w6", "lambda")),
    c7: edit("add the rental c7", () => add("c7", "runpod")),
    ...(world.services.includes("tailnet") && {
      c8: mishap("add the rental c8, which the team has tagged", () =>
        joinByHand(prod, add("c8", "vast"), ["tag:vast-nodes"]),
      ),
    }),
  };
  return Object.entries(events).flatMap(([name, event]) => (prod.machines.has(name) ? [] : event));
}

function hostChanges(world: World): Choices[] {
  const { prod, cloudflare } = world;
  const workers = [...prod.machines.values()].filter(({ name }) => name !== prod.leader);
  const listed = workers.filter(({ name }) => name in prod.entries);
  const members = listed.filter(({ name }) => !prod.hasLeft(name));
  const isOnlyProds = ({ name }: Machine) => !world.fleets.get("staging")?.machines.has(name);
  const running = members.filter((one) => one.isOn && isOnlyProds(one));
  const set = (machine: Machine, status: string, isOn = machine.isOn) => {
    prod.edit(machine.name, { status });
    machine.isOn = isOn;
  };
  const each = (
    machines: readonly Machine[],
    make: typeof edit,
    label: string,
    happen: (machine: Machine) => unknown,
  ) => machines.map((one) => make(label.replace("HOST", one.name), () => happen(one)));
  const off = members.filter(({ isOn }) => !isOn);
  const byHand = running.filter(({ hasOwnTailscaled }) => hasOwnTailscaled);
  const servers = members.filter(({ isRental }) => !isRental);
  const tunnelled = running.filter((one) => cloudflare.tunnelOf(one));
  const movable = listed.filter((one) => one.isOn && isOnlyProds(one));
  const refresh = (machine: Machine) =>
    Object.assign(cloudflare.tunnelOf(machine) ?? {}, {
      secret: randomBytes(32).toString("base64"),
    });
  const logIn = (one: Machine) =>
    one.logInByHand(one.device?.hostname ?? one.name, one.device?.tags);
  const correct = ({ name }: Machine) => prod.edit(name, { provider: "nebius" });
  return [
    [2, each(running, mishap, "HOST loses power", (one) => (one.isOn = false))],
    [1, each(running, mishap, "stop HOST", (one) => set(one, "stopped", false))],
    [1, each(off, mishap, "start HOST", (one) => set(one, "ready", true))],
    [2, each(running, mishap, "rebuild HOST", (one) => one.rebuild())],
    [2, each(byHand, mishap, "log HOST in again", logIn)],
    [4, each(members, edit, "retire HOST", (one) => set(one, "retired"))],
    [1, each(running, mishap, "terminate HOST", (one) => set(one, "terminated", false))],
    [2, each(listed, edit, "drop HOST", ({ name }) => delete prod.entries[name])],
    [1, each(servers, edit, "correct the provider of HOST", correct)],
    [1, each(tunnelled, mishap, "refresh the token of HOST", refresh)],
    [2, each(movable, mishap, "enter HOST in staging", (one) => enterInStaging(world, one))],
  ];
}

function enterInStaging(world: World, machine: Machine): void {
  const staging = world.fleets.get("staging") ?? secondFleet(world, "staging", "h20");
  staging.settings["fleetId"] = "staging";
  staging.machines.set(machine.name, machine);
  staging.entries[machine.name] = { ...world.prod.entries[machine.name], status: "ready" };
}

function secondFleet(world: World, name: string, leader: string, hasServices = true): Fleet {
  const fleet = world.addFleet(name, leader);
  world.addHost(fleet, leader, { provider: "hetzner" });
  if (hasServices) world.turnServicesOn(fleet);
  return fleet;
}

/** The stack `copy` has machines of its own, and prod's settings. Somebody has forgotten to give it a fleet ID. */
function stackChanges(world: World): Choices[] {
  const { prod, states } = world;
  const copy = world.fleets.get("copy");
  const withSameNames = () => {
    const fleet = secondFleet(world, "copy", "h1");
    for (const [name, { provider }] of Object.entries(prod.entries))
      if (name !== "h1") world.addHost(fleet, name, { provider });
  };
  const copies = [
    mishap("copy the stack", () => secondFleet(world, "copy", "h30")),
    mishap("copy the stack with its host names", withSameNames),
    mishap("copy the stack without its network", () => secondFleet(world, "copy", "h30", false)),
  ];
  const lacksNetwork = copy && !copy.settings["tailnet"] && !copy.settings["cloudflare"];
  const turnOn = mishap("turn the copy's network on", () => world.turnServicesOn(copy as Fleet));
  const split = mishap("move the rentals to a shard", () => {
    prod.settings["shard"] = { stacks: { prod: "", [SHARD]: "c*" } };
    states.set(SHARD, new Map());
  });
  const lose = (stack: string) =>
    mishap(`lose the state of ${stack}`, () => states.set(stack, new Map()));
  return [
    [2, copy ? [] : copies],
    [12, lacksNetwork ? [turnOn] : []],
    [1, states.has(SHARD) ? [] : [split]],
    [2, [...states.keys()].map(lose)],
  ];
}

const OUTAGES: Readonly<Record<string, Readonly<Record<string, RegExp>>>> = {
  tailnet: {
    "Tailscale is down": /api\/v2/,
    "devices cannot be listed": /devices/,
    "devices cannot be deleted": /DELETE.*device/,
    "the policy cannot be written": /POST.*acl$/,
  },
  tunnels: {
    "Cloudflare is down": /client\/v4/,
    "Access cannot be changed": /(PUT|DELETE).*access/,
    "records cannot be changed": /(PATCH|PUT|DELETE).*dns_records/,
  },
};

/** Returns the commands that somebody may run. */
export function commands(world: World): Choices[] {
  return [...world.states.keys()].flatMap((stack): Choices[] => {
    // The manual says to run the stack with the voters first.
    const first: Command[] = stack === SHARD ? [{ verb: "up", stack: "prod" }] : [];
    const up = (how: string, more: Partial<Command> = {}): Event => ({
      label: `up ${stack}${how}`,
      commands: [...first, { verb: "up", stack, ...more }],
    });
    const hosts = Object.keys(world.fleetOf(stack).entries);
    const outages = world.services.flatMap((service) => Object.entries(OUTAGES[service] ?? {}));
    const kills = [1, 2, 3, 4, 6, 8, 11, 15, 20].flatMap((killedAfter) => [
      up(`, killed after ${killedAfter} changes`, { killedAfter }),
      up(`, killed after ${killedAfter} unsaved changes`, { killedAfter, skipsCheckpoints: true }),
    ]);
    const claim = up(" --claim-hosts", { variables: { P2P_CLAIM_HOSTS: "true" } });
    return [
      [6, [up("")]],
      [6, stack === "staging" ? [claim] : []],
      [1, hosts.map((host) => up(` --limit ${host}`, { variables: { P2P_LIMIT: host } }))],
      [3, kills],
      [2, outages.map(([text, failing]) => up(` while ${text}`, { failing }))],
      [2, [{ label: `orphans --remove in ${stack}`, commands: [{ verb: "orphans", stack }] }]],
    ];
  });
}
