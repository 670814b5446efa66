/** Runs `up`, `preview`, `pulumi destroy` and `fleet orphans --remove` on a stack of the world, and collects what they print. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { runOrphans } from "../../../cli/orphans/run";
import { UsageError } from "../../../cli/shared/terminal/usageError";
import { FleetResource } from "../../../components/fleet/converge/fleetResource";
import { renderText } from "../../../components/fleet/report/text";
import { resolveInput, stackSource } from "../../../components/fleet/resources/source";
import { hasRunFailed } from "../../../components/fleet/resources/stackRun";
import { type CommonOutputs } from "../../../components/fleet/run/hooks";
import { SECRETS } from "../../../components/fleet/settings/secrets";
import { withSsh } from "../../../components/host/sshConnector";
import { FEATURES } from "../../../components/program/features";
import { type ValueMap } from "../../../lab/engine/wire";
import { EngineRun, type Resource } from "./engine";
import { SHARD, type World } from "./world";

// The CLI's commands must reach the simulated hosts, and never dial their addresses.
jest.mock("../../../components/host/sshConnector");

export interface Command {
  readonly verb: "up" | "preview" | "destroy" | "orphans";
  readonly stack: string;
  readonly variables?: Readonly<Record<string, string>>;
  /** Matches the requests, such as `GET /api/v2/…`, that fail during the command. */
  readonly failing?: Pick<RegExp, "test">;
  /** The run is killed after this many changes to hosts and APIs. */
  readonly killedAfter?: number;
  /** If this is true, a killed run leaves the state as it found it, as `fleet up` does with many hosts. */
  readonly skipsCheckpoints?: boolean;
}

export interface Result {
  readonly lines: readonly string[];
  readonly wasKilled?: boolean;
  /** True if Pulumi would exit with an error. */
  readonly isFailed?: boolean;
  /** Only a run that has come to its end has outputs. */
  readonly outputs?: CommonOutputs;
  readonly registered?: readonly Resource[];
}

export async function runCommand(world: World, command: Command): Promise<Result> {
  const lines: string[] = [];
  // The logged recap is wrapped, so `up` adds one with whole lines in its place.
  const collect = (...[text]: unknown[]) =>
    /\[runtime\] Fleet:/.test(String(text)) || lines.push(...String(text).split("\n")) > 0;
  const spies = [
    ...(["log", "info", "warn", "error"] as const).map((method) => jest.spyOn(console, method)),
    ...[process.stdout, process.stderr].map((stream) => jest.spyOn(stream, "write")),
  ].map((spy) => spy.mockImplementation(collect));
  const { env, exitCode } = process;
  process.env = { ...env, ...command.variables, LAB_CLOUDFLARE_BACKOFF_MS: "1" };
  world.fleetOf(command.stack).connect();
  try {
    const run = { up, preview: up, destroy, orphans }[command.verb];
    return { lines, ...(await run(world, command, collect)) };
  } finally {
    Object.assign(process, { env, exitCode });
    world.caller = undefined;
    for (const spy of spies) spy.mockRestore();
  }
}

function configOf(world: World, stack: string): Record<string, string> {
  const fleet = world.fleetOf(stack);
  const inventory = join(world.folder, "distributed_hosts.yaml");
  writeFileSync(inventory, fleet.inventoryText());
  const own = stack === SHARD ? [["p2p:shard", '{"voters": "prod"}']] : fleet.settingTexts();
  return { ...world.credentials, "p2p:inventory": inventory, ...Object.fromEntries(own) };
}

type Print = (text: string) => unknown;

/** Makes the engine for a command, which ends with the command's kill or with a provider's error. */
function engineFor(world: World, command: Command, print: Print) {
  const { stack, failing, killedAfter = Infinity } = command;
  const { name: fleet, hosts } = world.fleetOf(stack);
  const config = configOf(world, stack);
  let [changes, hasProviderFailed] = [0, false];
  const hasEnded = () => hasProviderFailed || changes > killedAfter;
  const mayChange = () => !hasEnded() && ++changes <= killedAfter;
  world.caller = { fleet, failing, started: hosts.started, mayChange };
  const engine = new EngineRun({
    stack,
    config,
    hasEnded,
    isPreview: command.verb === "preview",
    stateOf: (name) => world.states.get(name) ?? new Map<string, Resource>(),
    onFailure(message) {
      print(`error: ${message}`);
      hasProviderFailed = true;
    },
  });
  /** Saves the state, and returns whether the command was killed. */
  const end = (): boolean => {
    const wasKilled = changes > killedAfter;
    const isSaved = command.verb !== "preview" && !(wasKilled && command.skipsCheckpoints);
    if (isSaved) world.states.set(stack, engine.state);
    return wasKilled;
  };
  return { engine, config, hasEnded, end };
}

async function destroy(world: World, command: Command, print: Print): Promise<object> {
  const { engine, hasEnded, end } = engineFor(world, command, print);
  // Mocks have no hooks, so the output that goes with the delete hook stands for it.
  if ([...engine.state.values()].some(({ outputs }) => outputs["refusesDestroy"])) {
    print("error: a resource has a delete hook");
    return { isFailed: true };
  }
  await engine.deleteLeftovers();
  if (!hasEnded()) engine.state.clear();
  return { wasKilled: end(), isFailed: hasEnded() };
}

async function up(world: World, command: Command, print: Print): Promise<Omit<Result, "lines">> {
  const { engine, config, hasEnded, end } = engineFor(world, command, print);
  const connector = world.fleetOf(command.stack).hosts;
  await engine.connect();
  pulumi.runtime.setAllConfig(
    config,
    SECRETS.map((name) => `p2p:${name}`),
  );
  const source = () => Promise.resolve(stackSource());
  const program = new FleetResource("fleet", {
    source,
    features: FEATURES,
    isProgram: true,
    connector,
  });
  const outputs = await program.result().catch((error: Error) => void print(error.message));
  const isFailed = hasRunFailed();
  const { value } = await resolveInput(outputs);
  await pulumi.runtime.disconnect();
  if (outputs && command.verb === "up") {
    print(renderText(outputs.recap, 1000));
    if (isFailed && outputs.recap.light !== "red")
      throw new Error(`the run has failed, but its recap is ${outputs.recap.light}`);
    engine.saveOutputs(JSON.parse(JSON.stringify(value)) as ValueMap);
    if (!isFailed) await engine.deleteLeftovers();
  }
  const wasKilled = end();
  if (hasEnded()) return { wasKilled, isFailed: true };
  return { outputs, registered: engine.registered, isFailed: isFailed || !outputs };
}

/** Stands in for `pulumi config` and `pulumi stack export`, whose last argument is the stack. */
const PULUMI = '#!/bin/sh\nfor stack; do :; done\nexec cat "$0.$1.$stack"\n';

/** Writes the program that answers for the fleet's stacks as they are now, and returns its path. */
export function writePulumi(world: World, fleet: string): string {
  const program = join(world.folder, "pulumi");
  writeFileSync(program, PULUMI, { mode: 0o755 });
  for (const [name, state] of world.states) {
    if (world.fleetOf(name).name !== fleet) continue;
    const config = Object.entries(configOf(world, name)).map(([key, value]) => [key, { value }]);
    const deployment = { resources: [...state.values()] };
    writeFileSync(`${program}.config.${name}`, JSON.stringify(Object.fromEntries(config)));
    writeFileSync(`${program}.stack.${name}`, JSON.stringify({ deployment }));
  }
  return program;
}

async function orphans(world: World, { stack, failing }: Command, print: Print): Promise<object> {
  const { name: fleet, hosts } = world.fleetOf(stack);
  process.env["FLEET_PULUMI"] = writePulumi(world, fleet);
  world.caller = { fleet, failing, started: [], mayChange: () => true };
  jest.mocked(withSsh).mockImplementation((work) => work(hosts));
  await runOrphans({ stack, remove: true }).catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
    print(error.message);
  });
  // A mock remembers its calls, and would keep the hosts of every walk in memory.
  jest.mocked(withSsh).mockClear();
  return {};
}
