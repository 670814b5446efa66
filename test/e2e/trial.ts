/** One `up` with changes on every host and an injected fault, and everything that must hold during and after it. */

import { type RunResult } from "../../lab/fleet/run";
import { type LabFleet } from "./labFleet";
import { restarts, type Observer, withoutQuorum } from "./observer";

/** The fault, and how it is reverted. */
export interface Disturbance {
  readonly name: string;
  /** The affected host; undefined if the fault affects the run itself. */
  readonly host?: string;
  readonly before?: () => Promise<unknown>;
  /** Starts with the run's first restart of a daemon. */
  readonly during?: () => Promise<unknown>;
  readonly undo?: () => Promise<unknown>;
}

export interface Watched {
  readonly voters: readonly string[];
  readonly quorum: number;
  readonly live: readonly string[];
}

/** Turns a worker into a relay, or back, which changes the list of peers of every other host. */
export function changeEveryHost(fleet: LabFleet): void {
  const isRelay = fleet.read().includes("relay_capable: true");
  fleet.edit(["hosts", "h6", "relay_capable"], isRelay ? undefined : true);
}

interface State {
  readonly deployment: {
    readonly resources?: readonly { readonly urn: string }[];
    readonly pending_operations?: readonly {
      readonly type: string;
      readonly resource: { readonly urn: string };
    }[];
  };
}

async function stateOf(fleet: LabFleet): Promise<State> {
  const { stdout } = await fleet.pulumi("stack", "export");
  return JSON.parse(stdout) as State;
}

/** @returns all errors; empty if there are none */
export async function tryOut(
  fleet: LabFleet,
  observer: Observer,
  watched: Watched,
  disturbance: Disturbance,
): Promise<string[]> {
  const trouble: string[] = [];
  const begun = Date.now();
  changeEveryHost(fleet);
  await disturbance.before?.();
  const running = fleet.up();
  try {
    await disturbance.during?.();
  } finally {
    // If the fault cannot be caused, the run must still end before the next trial begins.
    await running;
  }
  const first = await running;
  trouble.push(...(await doubted(fleet)));
  await disturbance.undo?.();
  const undone = Date.now();

  const next = await fleet.nextUp();
  if (next.code !== 0) trouble.push(`the next up ended with ${next.code}\n${shown(first, next)}`);
  const preview = await fleet.pulumi("preview", "--expect-no-changes");
  if (preview.code !== 0) trouble.push(`not settled:\n${shown(preview)}`);
  // The real CLI keeps warning about an interrupted create, although the next run completed it (docs/troubleshoot/messages.md).
  const operations = (await stateOf(fleet)).deployment.pending_operations ?? [];
  const pending = operations.filter(({ type }) => type !== "creating");
  if (pending.length > 0) trouble.push(`pending: ${pending.map((one) => one.resource.urn).join()}`);
  const times = await fleet.startTimes(watched.live);
  for (const [host, time] of Object.entries(times))
    if (time === null) trouble.push(`${host} is down`);

  const samples = observer.between(begun, Date.now());
  const killed =
    disturbance.host === undefined
      ? []
      : [{ node: disturbance.host, from: begun, until: undone + BACK_MILLISECONDS }];
  for (const { at, up, late } of withoutQuorum(samples, watched.voters, watched.quorum, killed))
    trouble.push(
      `no quorum at ${new Date(at).toISOString()}: ${Object.keys(up).join() || "nobody"}, late: ${late.join() || "nobody"}`,
    );
  // Each host restarts once for the change, whatever happens to the others.
  for (const [host, count] of Object.entries(restarts(samples)))
    if (host !== disturbance.host && count > 1)
      trouble.push(`${host} was restarted ${count} times`);
  return trouble;
}

/** Time within which the supervisor restarts a daemon that was killed. */
const BACK_MILLISECONDS = 30_000;

function shown(...results: readonly RunResult[]): string {
  return results.map(({ code, stdout, stderr }) => `exit ${code}\n${stdout}${stderr}`).join("\n");
}

/** A state file that no engine can continue from. */
async function doubted(fleet: LabFleet): Promise<string[]> {
  try {
    const { resources = [] } = (await stateOf(fleet)).deployment;
    const urns = resources.map(({ urn }) => urn);
    return new Set(urns).size === urns.length ? [] : ["a resource is in the state twice"];
  } catch (error) {
    return [`the state cannot be exported: ${(error as Error).message}`];
  }
}
