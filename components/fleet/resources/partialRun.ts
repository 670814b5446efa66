/**
 * Handles a run on some of the hosts, by `P2P_LIMIT`, `--target` or `--exclude`. A host outside it must lose nothing,
 * so features postpone what they cannot do for some hosts alone, and the recap names it.
 */

import * as pulumi from "@pulumi/pulumi";
import { isLeftOutBy } from "../engineCommand";
import { type LastHost, wasDeployed } from "../membership/dropped";
import { NO_HOST, reachOf, waitingText } from "../partialRun";
import { condition } from "../conditions/catalogue";
import { holdTask } from "../conditions/resources";
import { hold } from "../conditions/hold";
import { valueOf } from "./commandResult";
import { type Scope } from "./scope";
import { engineCommand } from "./stackRun";
import { type Task } from "./task";

export const PARTIAL_RUN = condition({
  code: "partial-run",
  light: "yellow",
  scope: "host",
  cause: "limited",
  text: "This run omits hosts that a fleet-wide change needs.",
  remedy: "run up without --limit, --target or --exclude",
});

const COMMAND = "p2p:components:P2pHost$command:remote:Command";

/** Returns whether the engine leaves out a resource of the fleet, or undefined if that is not known. */
type ResourceTest = (type: string, name: string) => boolean | undefined;

export class PartialRun {
  /** True once a feature has postponed the work on all hosts. */
  isHeld = false;
  private readonly waiting = new Set<string>();

  /** @param leftOut the running hosts that this run may leave out; empty in a complete run */
  constructor(
    readonly leftOut: readonly string[] = [],
    private readonly test: ResourceTest = () => false,
  ) {}

  get isPartial(): boolean {
    return this.leftOut.length > 0;
  }

  leavesOut(host: string): boolean {
    return this.leftOut.includes(host);
  }

  /**
   * Returns true unless the engine is known to include this resource in the run.
   * @param type includes the types of its parents below the fleet's component
   */
  maySkip(type: string, name: string): boolean {
    return this.test(type, name) !== false;
  }

  /** Notes a change that this run does not make. */
  postpone(change: string): void {
    this.waiting.add(change);
  }

  /** Postpones a change that affects every host, and holds all tasks until a complete run. */
  holdAll(change: string, tasks: readonly Task[]): readonly Task[] {
    this.postpone(`${change}; no host is changed until then`);
    this.isHeld = true;
    const why = "held until a complete run";
    return tasks.map((task) => holdTask(task, hold(PARTIAL_RUN, why)));
  }

  /** Returns whether a host in the run and one outside it both have a task with this property. */
  splits(tasks: readonly Task[], has: (task: Task) => boolean): boolean {
    const sides = tasks.filter(has).map(({ name }) => this.leavesOut(name));
    return sides.includes(true) && sides.includes(false);
  }

  reasons(): string[] {
    return [...this.waiting].map((change) => waitingText(change, this.leftOut));
  }
}

interface Hosts {
  /** The hosts of this stack's plan. */
  readonly planned: readonly string[];
  readonly last: Readonly<Record<string, LastHost>>;
}

/**
 * Finds the hosts that this run leaves out.
 * @returns the run, and `p2p:limit` without the hosts that the engine leaves out
 */
export async function findPartialRun(
  { limit, scope }: { readonly limit: readonly string[]; readonly scope: Scope },
  { planned, last }: Hosts,
): Promise<{ partial: PartialRun; limit: readonly string[] }> {
  const test = await resourceTest(scope);
  const hosts = [...new Set([...planned, ...Object.keys(last)])].sort();
  const reach = reachOf(hosts, limit, (host, phase) => test(COMMAND, `${host}-${phase}`));
  const running = reach.leftOut.filter((host) => wasDeployed(last[host]));
  return { partial: new PartialRun(running, test), limit: reach.limit };
}

/**
 * Returns the `--limit` for a suggested command that repeats this run's override flags. After `--target` or `--exclude`
 * it matches no host, because those select resources, which a limit cannot express.
 */
export function overrideLimit(limit: readonly string[]): readonly string[] {
  return engineCommand().selection ? [NO_HOST] : limit;
}

async function resourceTest({ parent, prefix }: Scope): Promise<ResourceTest> {
  const { selection } = engineCommand();
  if (selection === undefined) return () => false;
  const urn = (await valueOf(pulumi.createUrn("NAME", "TYPE", parent))) ?? "";
  const head = urn.replace(/TYPE::NAME$/, "");
  return (type, name) => isLeftOutBy(selection, `${head}${type}::${prefix}${name}`);
}

/** Returns whether the host has this secret file with another content than the wanted one. */
export function replacesSecret({ secrets, facts }: Task, path: string): boolean {
  const wanted = secrets?.spec.files.find((file) => file.path === path)?.digest;
  const found = facts?.secrets[path]?.digest;
  return Boolean(wanted && found && wanted !== found);
}
