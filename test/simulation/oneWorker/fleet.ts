/** A simulated fleet that can be copied, so that every lie meets the same one. Import this before the product. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { REPAIR_VARIABLE } from "../../../components/fleet/settings/unattended";
import { type Connector } from "../../../components/host/connector";
import { type Facts } from "../../../components/host/facts";
import { fleet as runCommand } from "../../cli/inProcess";
import { SimulatedStack } from "../stack";

let mockHosts: Connector;
jest.mock("../../../components/host/sshConnector", () => ({
  sshConnector: () => mockHosts,
  withSsh: (work: (connector: Connector) => unknown) => work(mockHosts),
  withConnectionPool: (work: () => unknown) => work(),
}));
// Here it would read this whole package in every run.
jest.mock("../../../components/features/repair/programDigest", () => ({
  ...jest.requireActual<object>("../../../components/features/repair/programDigest"),
  programDigest: () => "the same",
}));

/** It sorts before the voters, so that code that takes the first report takes its report. g1 is the canary. */
export const LIAR = "g2";
export const VOTERS = ["h1", "h2", "h3"];

const folder = mkdtempSync(join(tmpdir(), "one-worker-"));
afterAll(() => rmSync(folder, { recursive: true }));

export const commitOf = (number: number): string => String(number).padEnd(40, "a");

/** Has the pin, the stored verdicts, and an entry such as `h1 commit` for each property of each other host. */
export type Outcome = Readonly<Record<string, string>>;

export class Fleet {
  readonly stack = new SimulatedStack(["g1", LIAR, ...VOTERS, "w3", "w4"], VOTERS);
  /** What the last command has printed, or why it has failed. */
  screen = "";
  /** What hosts report besides the simulation's own facts, such as their sightings of a Mac. */
  addedFacts: (name: string, facts: Facts) => Partial<Facts> = () => ({});

  constructor() {
    this.stack.hosts.handlers.push((_, { command }) =>
      command.includes("notes-done") ? "notes-done\n" : undefined,
    );
  }

  copy(): Fleet {
    const { outputs, registered } = this.stack;
    return deepCopy(
      this,
      new Map<unknown, unknown>([
        [outputs, outputs],
        [registered, registered],
      ]),
    ) as Fleet;
  }

  /** Passes every probe's result through this function. */
  intercept(change: (name: string, facts: Facts) => Facts): void {
    this.stack.hosts.moreFacts = (name, facts) =>
      change(name, { ...facts, ...this.addedFacts(name, facts) });
  }

  async up(variables?: Record<string, string>): Promise<void> {
    this.screen = await this.stack.up(variables).then(({ said }) => said, String);
    this.wait();
  }

  deploy(number: number): Promise<void> {
    this.stack.settings["source"] = { repository: "file:///repo", commit: commitOf(number) };
    return this.up();
  }

  pass(): Promise<void> {
    return this.up({ [REPAIR_VARIABLE]: join(folder, "pass.json") });
  }

  async rollBack(...names: string[]): Promise<void> {
    const { stack } = this;
    const file = join(folder, "Pulumi.stack.yaml");
    const config = Object.entries(stack.settings).map(
      ([key, value]) => [`p2p:${key}`, /Secret$/.test(key) ? { secure: "unread" } : value] as const,
    );
    writeFileSync(file, stringify({ config: Object.fromEntries(config) }));
    writeFileSync(join(folder, "Pulumi.yaml"), "name: project\nruntime: nodejs\n");
    writeFileSync(join(folder, "distributed_hosts.yaml"), stack.inventoryText());
    mockHosts = stack.hosts;
    stack.hosts.beginRun();
    const words = ["rollback", ...names, "--stack", "stack", "--yes", "--write"];
    const { stdout, stderr } = await runCommand(words, "", folder);
    this.screen = stdout + stderr;
    const written = parse(readFileSync(file, "utf8")) as { config: Record<string, unknown> };
    stack.settings["source"] = written.config["p2p:source"];
    this.wait();
  }

  /** @param since times from then on, in milliseconds, differ from try to try, and so all read `now` */
  outcome(since: number): Outcome {
    const { hosts, settings, outputs } = this.stack;
    const entries: [string, unknown][] = [
      ["pin", (settings["source"] as { commit: string }).commit],
      ["verdicts", outputs.verdicts?.code.map(({ commit, state }) => [commit, state])],
      ["leader", outputs.leader?.node],
    ];
    for (const host of hosts.all().filter(({ name }) => name !== LIAR)) {
      const { commit, state } = host.pending.facts().pendingSwitch ?? {};
      const properties = {
        commit: host.commit,
        release: host.active?.digest,
        runs: host.answers,
        restarted: hosts.started.includes(host.name),
        drained: host.pending.isDrained,
        switch: [commit, state],
        deploys: host.releases.deploys.map(({ id, action, from, to }) => [id, action, from, to]),
        verdicts: host.releases.verdicts.map((one) => [one.commit, one.state]),
      };
      for (const [key, value] of Object.entries(properties))
        entries.push([`${host.name} ${key}`, value]);
    }
    const isNow = (time: string) => Date.parse(time) >= since && Date.parse(time) <= Date.now();
    const textOf = (value: unknown) =>
      JSON.stringify(value ?? null)
        .replace(/\d{4}-[\d-]+T[\d:.]+Z/g, (time) => (isNow(time) ? "now" : time))
        .replaceAll("a".repeat(39), "a");
    return Object.fromEntries(entries.map(([key, value]) => [key, textOf(value)]));
  }

  /** Lets two minutes pass, in which the hosts look at their pending switches. */
  private wait(): void {
    jest.setSystemTime(Date.now() + 120_000);
    for (const host of this.stack.hosts.all()) host.lookAtPendingSwitch();
  }
}

/** Copies objects with their classes, which `structuredClone` would lose. */
function deepCopy(value: unknown, copies: Map<unknown, unknown>): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const copyOf = (item: unknown) => deepCopy(item, copies);
  if (Array.isArray(value)) return value.map(copyOf);
  if (value instanceof Set) return register(new Set(value));
  if (value instanceof Map) {
    const map = register(new Map<unknown, unknown>());
    for (const [key, item] of value) map.set(key, copyOf(item));
    return map;
  }
  const copy = register(Object.create(Object.getPrototypeOf(value) as object) as object);
  for (const [key, item] of Object.entries(value)) Reflect.set(copy, key, copyOf(item));
  return copy;

  function register<Copy>(made: Copy): Copy {
    copies.set(value, made);
    return made;
  }
}
