/** Walks through events that change who has access, and has the oracle judge each step. */

import { type Command, type Result, runCommand } from "./commands";
import { DiffCheck } from "./diffCheck";
import { changes, commands, type Event, setUp } from "./events";
import { Oracle } from "./oracle";
import { applyRemedies } from "./remedies";
import { type Failure, Search } from "./search";
import { type Service, World } from "./world";

const STEPS = 10;
/** Each stack has this many runs to become green, once the faults have ended. */
const ROUNDS = 4;
/** `fleet orphans` spares what is younger than an hour, so commands are further apart. */
const PAUSE_MS = 2 * 3_600_000;

const SERVICES: readonly (readonly Service[])[] = [
  ["tailnet", "tunnels"],
  ["tailnet"],
  ["tunnels"],
  ["tailnet"],
];

class Walk {
  readonly labels: string[] = [];
  failure: Failure | undefined;
  private readonly oracle: Oracle;
  private readonly diff: DiffCheck;

  constructor(private readonly world: World) {
    [this.oracle, this.diff] = [new Oracle(world), new DiffCheck(world)];
  }

  async take(event: Event): Promise<void> {
    this.labels.push(event.label);
    if ("commands" in event) for (const command of event.commands) await this.run(command);
    else {
      event.happen();
      if (event.kind === "mishap") this.diff.forget();
    }
  }

  async run(command: Command): Promise<Result> {
    if (this.failure) return { lines: [] };
    jest.setSystemTime(Date.now() + PAUSE_MS);
    const judge = this.oracle.watch(command);
    const result = await runCommand(this.world, command);
    const name = `${command.verb} ${command.stack}`;
    if (process.env["WALK_LOG"]) process.stderr.write(`\n== ${name}\n${result.lines.join("\n")}\n`);
    this.check([...judge(result), ...(await this.diff.faults(command, result))], name, result);
    return result;
  }

  /** Ends the faults. Runs and their remedies then have to lead to green, except in the copy, which is abandoned. */
  async settle(): Promise<void> {
    const { prod, states, fleets } = this.world;
    for (const [name, machine] of prod.machines)
      if (prod.entries[name]?.["status"] === "ready") machine.isOn = true;
    const stacks = [...states.keys()].filter((stack) => stack !== "copy");
    const variables = new Map<string, Record<string, string>>();
    for (let round = 1, isGreen = false; !isGreen && !this.failure; round++) {
      // After a claim, the host's former fleet has to run again.
      isGreen = !variables.get("staging")?.["P2P_CLAIM_HOSTS"];
      for (const stack of stacks) {
        const result = await this.run({ verb: "up", stack, variables: variables.get(stack) });
        variables.delete(stack);
        if (result.outputs?.recap.light === "green") continue;
        isGreen = false;
        if (round > ROUNDS) this.check([`never green: ${stack}`], `up ${stack}`, result);
        variables.set(stack, applyRemedies(this.world.fleetOf(stack), result));
      }
    }
    for (const fleet of fleets.values()) {
      if (fleet.name === "copy") continue;
      const result = await this.run({ verb: "orphans", stack: fleet.name });
      this.check(this.oracle.atEnd(fleet), `orphans ${fleet.name}`, result);
    }
  }

  private check(faults: readonly string[], command: string, { lines }: Result): void {
    if (faults.length > 0) this.failure ??= { faults, labels: this.labels, command, lines };
  }
}

/** Deploys prod, takes the events that `choose` yields, and lets the fleets settle. */
async function walk(
  services: readonly Service[],
  choose: (world: World) => Iterable<Event>,
): Promise<Failure | undefined> {
  const world = new World(services);
  try {
    await world.start();
    setUp(world);
    const walked = new Walk(world);
    await walked.run({ verb: "up", stack: "prod" });
    for (const event of choose(world)) if (!walked.failure) await walked.take(event);
    await walked.settle();
    return walked.failure;
  } finally {
    world.close();
  }
}

const searchWith = (services: readonly Service[]) =>
  new Search({
    name: services.join("+"),
    steps: STEPS,
    changes,
    commands,
    walk: (choose) => walk(services, choose),
  });

/** Repeats a sequence such as `tailnet: retire c3; up prod`. */
export function expectSoundSequence(sequence: string): Promise<void> {
  const [head = "", ...labels] = sequence.split(/[:;] ?/).filter(Boolean);
  return searchWith(head.split("+") as Service[]).expectSoundSequence(labels);
}

export function expectSoundWalk(seed: number): Promise<void> {
  return searchWith(SERVICES[seed % SERVICES.length] ?? []).expectSoundWalk(seed);
}
