/** Draws a sequence of events from a seed, repeats one by its labels, and shortens one that fails. */

import { createHash } from "node:crypto";

export interface Failure {
  /** Each begins with its kind, and a colon. */
  readonly faults: readonly string[];
  readonly labels: readonly string[];
  readonly command: string;
  readonly lines: readonly string[];
}

interface Labelled {
  readonly label: string;
}

/** Events of one kind, and how often that kind is drawn. */
export type Weighted<Event> = readonly [weight: number, events: readonly Event[]];

/** Describes one kind of walk. */
export interface Terrain<World, Event extends Labelled> {
  /** A printed sequence begins with this. */
  readonly name: string;
  readonly steps: number;
  changes(world: World): Weighted<Event>[];
  commands(world: World): Weighted<Event>[];
  /** Sets a world up, takes the events that `choose` yields, and lets the world settle. */
  walk(choose: (world: World) => Iterable<Event>): Promise<Failure | undefined>;
}

class ImpossibleEvent extends Error {}

export class Search<World, Event extends Labelled> {
  constructor(private readonly terrain: Terrain<World, Event>) {}

  /** @throws Error with the oracle's findings */
  async expectSoundSequence(labels: readonly string[]): Promise<void> {
    const failure = await this.walk((world) => this.replay(labels, world));
    if (failure) throw new Error(this.describe(failure));
  }

  /** @throws Error with the oracle's findings, and a short sequence that leads to them */
  async expectSoundWalk(seed: number): Promise<void> {
    const failure = await this.walk((world) => this.draw(seed, world));
    if (!failure) return;
    const shortest = process.env["WALK_SHORTEN"] === "off" ? failure : await this.shorten(failure);
    throw new Error(`SEED=${seed}\n${this.describe(shortest)}`);
  }

  private walk(choose: (world: World) => Iterable<Event>): Promise<Failure | undefined> {
    simulateDate();
    return this.terrain.walk(choose).finally(() => jest.useRealTimers());
  }

  /** Yields the events with these labels. @throws ImpossibleEvent if one cannot happen at its turn */
  private *replay(labels: readonly string[], world: World): Generator<Event> {
    for (const label of labels) {
      const all = [...this.terrain.changes(world), ...this.terrain.commands(world)];
      const event = all.flatMap(([, events]) => events).find((one) => one.label === label);
      if (!event) throw new ImpossibleEvent(`"${label}" cannot happen here`);
      yield event;
    }
  }

  private *draw(seed: number, world: World): Generator<Event> {
    let count = 0;
    const pick = <Item>(items: readonly Item[]) =>
      items[
        createHash("sha256").update(`${seed} ${count++}`).digest().readUInt32BE() % items.length
      ] as Item;
    const weighted = ([weight, events]: Weighted<Event>) =>
      Array<readonly Event[]>(events[0] ? weight : 0).fill(events);
    for (let step = 0, wasChange = false; step < this.terrain.steps; step++) {
      // Changes and commands mostly take turns.
      wasChange = step === 0 || pick([wasChange, !wasChange, !wasChange, !wasChange]);
      yield pick(pick(this.terrain[wasChange ? "changes" : "commands"](world).flatMap(weighted)));
    }
  }

  /** Leaves out every event without which a fault of the same kind remains. */
  private async shorten(failure: Failure): Promise<Failure> {
    const kindOf = (one?: Failure) => one?.faults[0]?.split(":")[0];
    let shortest = failure;
    for (let index = failure.labels.length - 2; index >= 0; index--) {
      const labels = shortest.labels.filter((_, at) => at !== index);
      const next = await this.walk((world) => this.replay(labels, world)).catch(
        (error: unknown) => {
          if (error instanceof ImpossibleEvent) return undefined;
          throw error;
        },
      );
      if (next && kindOf(next) === kindOf(failure)) shortest = next;
    }
    return shortest;
  }

  private describe({ faults, labels, command, lines }: Failure): string {
    const sequence = `WALK="${this.terrain.name}: ${labels.join("; ")}"`;
    return [
      ...new Set(faults),
      sequence,
      `The last command, ${command}, has printed:`,
      ...lines,
    ].join("\n");
  }
}

/** Lets a test set the date. Timers stay real. */
export function simulateDate(): void {
  jest.useFakeTimers({
    doNotFake: [
      "hrtime",
      "nextTick",
      "performance",
      "queueMicrotask",
      "setImmediate",
      "clearImmediate",
      "setInterval",
      "clearInterval",
      "setTimeout",
      "clearTimeout",
    ],
    advanceTimers: true,
  });
}
