/** The interface of a feature (tailnet, tunnels, paths …): what it adds to a run. `Features` combines them. */

import { type FleetConfig } from "./config";
import { type Inventory } from "../../../hosts/inventory";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type KnownAddresses } from "../nodes/routes";
import { type Connector } from "../../host/connector";
import { type Facts } from "../../host/facts";
import { type Machine } from "../../host/machine";
import { type HostPart } from "../../host/spec";
import { type FleetOutputs } from "./outputs";
import { type PartialRun } from "./partialRun";
import { type PreviousRun } from "./previousRun";
import { type Task, type TaskResult } from "../rollout/resources/rollout";
import { type GoalOptions } from "./goals";
import { type Member } from "../member";

/** What is known before any host is probed. */
export interface RunStart {
  readonly config: FleetConfig;
  /** The way to the hosts. */
  readonly connector: Connector;
  readonly plan: FleetPlan;
  /** The plan with this stack's hosts only; the same one without `p2p:shard`. */
  readonly part: FleetPlan;
  readonly inventory: Inventory;
  /** The inventory's text. */
  readonly text: string;
  readonly previous: PreviousRun;
  /** The hosts that this run leaves out, and the changes that wait for them. */
  readonly partial: PartialRun;
  /** ISO 8601. */
  readonly now: string;
}

/** The self-managed nodes of this stack by name. They have no task and no facts. */
export type Members = ReadonlyMap<string, Member>;

/** What is known after the rollout. */
export interface RunEnd {
  readonly tasks: ReadonlyMap<string, Task>;
  readonly results: ReadonlyMap<string, TaskResult>;
  /** @default none */
  readonly members?: Members;
  /** True while our software may still run on a host that is leaving: until a probe finds nothing there. */
  mayStillRun(node: string): boolean;
}

/** Something about the whole fleet that the recap has to say. */
export interface Notice {
  /** The best light that the run can still get; a green notice is only a note. */
  readonly light: "green" | "yellow" | "red";
  readonly reason: string;
}

/** Outputs that every run has. */
export type CommonOutputs = Omit<FleetOutputs, "leftNumbers" | "tunnels" | "tailnet" | "startKeys">;

/** A feature in one run. Its members are called in this order; all are optional. */
export interface FeatureRun {
  /** When the feature's credentials expire (ISO 8601), by name; monitors send an alert before that. */
  readonly expiries?: Readonly<Record<string, string>>;
  /** Long texts by digest that `part` refers to; they are staged with the agent. */
  readonly staged?: ReadonlyMap<string, string>;
  /** Files, services and environment for a host. @param machine undefined before a host is probed for the first time */
  part?(host: DeployHostPlan, machine: Machine | undefined): HostPart | undefined;
  /** Changes the options from which all hosts' goals are made. */
  extend?(options: GoalOptions): GoalOptions;
  /** Judges the nodes that are not probed by the facts of the others. */
  members?(seen: ReadonlyMap<string, Facts | undefined>): Members;
  /**
   * Called with the probe's facts, before they are compared with the goals.
   * @returns true if `part` has other results now; `extend` and `part` are then called again
   */
  revise?(seen: ReadonlyMap<string, Facts | undefined>): boolean;
  /**
   * Called when all hosts have been probed.
   * @param seen facts by host; undefined if a host could not be probed
   */
  publish?(seen: ReadonlyMap<string, Facts | undefined>, members?: Members): Promise<void>;
  /**
   * Registers resources that hosts' tasks need.
   * @returns the tasks, with these resources or with the reason why they wait
   */
  register?(tasks: readonly Task[]): Promise<readonly Task[]>;
  /** Removes what only the last run needed. */
  finish?(end: RunEnd): Promise<void>;
  notices?(): readonly Notice[];
  /** Further addresses of hosts, besides those of the inventory. */
  addresses?(end: RunEnd): Partial<KnownAddresses>;
  /** Additional or changed stack outputs, including state for the next run. */
  outputs?(end: RunEnd, outputs: CommonOutputs): Promise<Readonly<Record<string, unknown>>>;
}

/**
 * Called before any host is probed: plans, and reads the current state from the feature's API.
 * @param before the features that were called already
 */
export type Feature = (start: RunStart, before?: readonly FeatureRun[]) => Promise<FeatureRun>;

/** All features of a run as one. */
export class Features {
  /** Known from `register` on. */
  members: Members = new Map();

  private constructor(private readonly runs: readonly FeatureRun[]) {}

  static async begin(features: readonly Feature[], start: RunStart): Promise<Features> {
    const runs: FeatureRun[] = [];
    // One after the other, so that resources are registered in the same order in every run.
    for (const feature of features) runs.push(await feature(start, runs));
    return new Features(runs);
  }

  /** Functions that are called for every host. */
  forHosts() {
    const { runs } = this;
    return {
      staged: new Map(runs.flatMap(({ staged }) => [...(staged ?? [])])),
      parts: (host: DeployHostPlan, machine: Machine | undefined) =>
        runs.flatMap((run) => run.part?.(host, machine) ?? []),
    };
  }

  extend(options: GoalOptions): GoalOptions {
    return this.runs.reduce((extended, run) => run.extend?.(extended) ?? extended, options);
  }

  /** @returns true if the goals have to be made again */
  revise(seen: ReadonlyMap<string, Facts | undefined>): boolean {
    return this.runs.map((run) => run.revise?.(seen)).includes(true);
  }

  /** @returns the tasks with what the features add to them */
  async register(tasks: readonly Task[]): Promise<readonly Task[]> {
    const seen = new Map(tasks.map(({ name, facts }) => [name, facts]));
    this.members = new Map(this.runs.flatMap((run) => [...(run.members?.(seen) ?? [])]));
    for (const run of this.runs) await run.publish?.(seen, this.members);
    let registered = tasks;
    for (const run of this.runs) registered = (await run.register?.(registered)) ?? registered;
    return registered;
  }

  async finish(end: RunEnd): Promise<void> {
    for (const run of this.runs) await run.finish?.(end);
  }

  notices(): Notice[] {
    return this.runs.flatMap((run) => run.notices?.() ?? []);
  }

  addresses(end: RunEnd): KnownAddresses {
    const none: KnownAddresses = { nodes: {}, entry: null };
    return this.runs.reduce((known, run) => ({ ...known, ...run.addresses?.(end) }), none);
  }

  async outputs(end: RunEnd, common: CommonOutputs): Promise<CommonOutputs> {
    let outputs = common;
    for (const run of this.runs) outputs = { ...outputs, ...(await run.outputs?.(end, outputs)) };
    return outputs;
  }
}
