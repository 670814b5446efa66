/** The whole program in this process, with Pulumi's mocks in place of the engine. A run takes a fraction of a second. */

import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import { convergeFleet } from "../../components/fleet/converge/converge";
import { type Recap } from "../../components/fleet/report/report";
import { renderText } from "../../components/fleet/report/text";
import { readConfig } from "../../components/fleet/resources/config";
import { stackSource } from "../../components/fleet/resources/source";
import { type CommonOutputs } from "../../components/fleet/run/hooks";
import { SECRETS } from "../../components/fleet/settings/secrets";
import { unreadableFields } from "../../components/fleet/state/read";
import { type Connector } from "../../components/host/connector";
import { FEATURES } from "../../components/program/features";
import { SimulatedHosts } from "../../lab/simulation/hosts";
import { type Entry, entryOf } from "../../lab/simulation/inventory";
import { IDENTITY_SECRET, type Registered, startStrictMocks } from "../components/mocks";

export interface SimulatedRun {
  readonly recap: Recap;
  readonly outputs: CommonOutputs;
  /** The program's messages and its recap, with single spaces. */
  readonly said: string;
  readonly registered: readonly Registered[];
}

/** These settings are for a takeover, and for tests of a fleet without forwarders. */
export const NO_FORWARDERS = { paths: { enabled: false }, identitySecret: undefined };

export const sourceAt = (digit: number) => ({
  repository: "file:///repo",
  commit: String(digit).padStart(40, "a"),
});

/** Call it at the top of a test file. A rollout waits for voters by the clock; here every look at it takes ten minutes. */
export function withoutWaiting(): void {
  let now = 0;
  beforeEach(() => void jest.spyOn(performance, "now").mockImplementation(() => (now += 600_000)));
  afterEach(() => void jest.restoreAllMocks());
}

export class SimulatedStack<Hosts extends Connector = SimulatedHosts> {
  /** The inventory's entries by name. */
  entries: Record<string, Entry>;
  leader = "h1";
  /**
   * The settings, whose `p2p:` may be left out. The secret ones are encrypted. The stack also has
   * `p2p:identitySecret`, as after `fleet secrets`, unless that is given as undefined.
   */
  settings: Record<string, unknown> = {};
  /** These other settings are encrypted too. */
  encrypted: readonly string[] = [];
  /** The outputs of the last `up`. */
  outputs: Partial<CommonOutputs> & Record<string, unknown> = {};
  /** The resources of the last run, also if it has failed. */
  registered: readonly Registered[] = [];
  private runs = 0;

  constructor(
    names: readonly string[],
    public voters: readonly string[] = names.slice(0, 3),
    readonly hosts: Hosts = new SimulatedHosts() as Connector as Hosts,
  ) {
    this.entries = Object.fromEntries(names.map((name) => [name, entryOf(name)]));
  }

  edit(name: string, changes: Entry): void {
    this.entries[name] = { ...(this.entries[name] ?? entryOf(name)), ...changes };
  }

  up(variables: Record<string, string> = {}): Promise<SimulatedRun> {
    return this.run(false, variables);
  }

  preview(variables: Record<string, string> = {}): Promise<SimulatedRun> {
    return this.run(true, variables);
  }

  /** Returns the commands that the next `up` would run or hold back. */
  async pending(): Promise<string[]> {
    return commandsOf(await this.preview()).filter((line) => !line.endsWith("in order"));
  }

  /** Returns each host's state after the last `up`. */
  states(): Record<string, string> {
    const hosts = Object.entries(this.outputs.hosts ?? {});
    return Object.fromEntries(hosts.map(([name, { state }]) => [name, state]));
  }

  private async run(isPreview: boolean, variables: Record<string, string>): Promise<SimulatedRun> {
    const messages: unknown[] = [];
    const spies = (["log", "info", "warn", "error"] as const).map((method) =>
      jest
        .spyOn(console, method)
        .mockImplementation((...said: unknown[]) => void messages.push(...said)),
    );
    const registered = await startStrictMocks(
      (_type, name, inputs) => ({
        id: `${name}-id`,
        state: { ...inputs, stdout: "", key: `key of ${name}` },
      }),
      isPreview,
    );
    this.registered = registered;
    if (this.hosts instanceof SimulatedHosts) this.hosts.beginRun();
    Object.assign(process.env, variables);
    try {
      const outputs = await convergeFleet(this.config(), FEATURES, undefined, this.hosts);
      checkCodes(outputs.recap);
      checkWords(outputs.recap);
      const lost = isPreview ? [] : unreadableFields(outputs);
      if (lost.length > 0) throw new Error(`components/fleet/state/ lacks ${lost.join(", ")}`);
      if (!isPreview) this.outputs = { ...outputs };
      const said = [...messages, renderText(outputs.recap, 1000)].join(" ").replace(/\s+/g, " ");
      return { recap: outputs.recap, outputs, said, registered };
    } finally {
      for (const name of Object.keys(variables)) delete process.env[name];
      await pulumi.runtime.disconnect();
      for (const spy of spies) spy.mockRestore();
    }
  }

  /** Returns the settings as Pulumi passes them to the program. */
  settingTexts(): [string, string][] {
    const all = Object.entries({ identitySecret: IDENTITY_SECRET, ...this.settings });
    return all
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [
        key.includes(":") ? key : `p2p:${key}`,
        typeof value === "string" ? value : JSON.stringify(value),
      ]);
  }

  inventoryText(): string {
    const hosts = Object.entries(this.entries).map(([name, entry]) => [
      name,
      { role: name === this.leader ? "coordinator" : "backbone", ...entry },
    ]);
    return stringify({ p2p_voters: this.voters, hosts: Object.fromEntries(hosts) });
  }

  private config() {
    const secrets = [...SECRETS, ...this.encrypted].map((name) => `p2p:${name}`);
    pulumi.runtime.setAllConfig(Object.fromEntries(this.settingTexts()), secrets);
    const scope = { prefix: "", nonce: String(++this.runs), lastOutputs: this.outputs };
    return { ...readConfig({ ...stackSource(), inventoryText: this.inventoryText() }), scope };
  }
}

/** Fails any test whose run is yellow or red without a code, or has a host in trouble without one. */
function checkCodes({ light, conditions = [], groups }: Recap): void {
  const troubled = groups.filter(({ kind }) => /fail|held|block|defer|isolat|^un/.test(kind));
  const isExplained = ({ code }: { code?: string }) => conditions.some((one) => one.code === code);
  if ((light !== "green" && conditions.length === 0) || !troubled.every(isExplained))
    throw new Error(`a ${light} run lacks a code: ${JSON.stringify({ conditions, groups })}`);
}

/** Fails any test whose run is red without a step, or has a command in its verdict. */
function checkWords(recap: Recap): void {
  const [verdict = ""] = renderText(recap, 100_000).split("\n");
  if (/npx fleet|\bpulumi [a-z]|\brun (fleet|up)\b/.test(verdict))
    throw new Error(`the verdict has a command: ${verdict}`);
  if (recap.light === "red" && !recap.steps?.length)
    throw new Error(`a red run has no step: ${verdict}`);
}

/** Returns a line for each command of a run, which says whether it runs, waits or is in order. */
export function commandsOf({ registered }: SimulatedRun): string[] {
  const lines = registered.flatMap(({ name, inputs: { stdin } }) => {
    if (typeof stdin !== "string") return [];
    const { drift, waiting } = JSON.parse(stdin) as { drift?: object; waiting?: string };
    return [`${name}: ${waiting ?? (drift ? "runs" : "in order")}`];
  });
  return lines.sort();
}
