/** Holds what all fleets of one preview or update share. One process may make several runs, in turn or at once. */

import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { ownLineage, runningProcesses } from "../../shared/processes";
import {
  ARGUMENTS_VARIABLE,
  NO_ENGINE_FOUND,
  engineAbove,
  type EngineCommand,
  enginesBelow,
  isPreviewCommand,
  PLAIN_UPDATE,
  readEngineCommand,
} from "../common/engineCommand";
import { type StackResources } from "../common/placement";
import { isInline } from "./sdk";

interface StackRun {
  /** Each fleet of the program has an entry: its present name, then its former ones. */
  readonly fleets: Promise<readonly string[]>[];
  readonly names: Set<string>;
  /** Maps each prefix to the name of the fleet that has it. */
  readonly prefixes: Map<string, string>;
  readonly references: Map<string, pulumi.StackReference>;
  callsFunction: boolean;
  hasFailed: boolean;
  /** Says what has failed outside the hosts, such as a call of an API. */
  readonly failures: Set<string>;
  /** The URNs of the resources in the state whose objects were found deleted. */
  readonly goneResources: Set<string>;
  hasOwnWork: boolean;
  state?: Promise<StackResources>;
  command?: EngineCommand;
  deleteHook?: pulumi.ResourceHook;
}

/** The key is the stack's resource, so that an entry ends with its run. Under mocks, the key is the run's monitor. */
const runs = new WeakMap<object, StackRun>();

export function stackRun(): StackRun {
  const stack = pulumi.runtime.getStackResource() ?? pulumi.runtime.getMonitor();
  const run = (stack && runs.get(stack)) ?? {
    fleets: [],
    names: new Set<string>(),
    prefixes: new Map<string, string>(),
    references: new Map<string, pulumi.StackReference>(),
    callsFunction: false,
    hasFailed: false,
    failures: new Set<string>(),
    goneResources: new Set<string>(),
    hasOwnWork: false,
  };
  if (stack) runs.set(stack, run);
  return run;
}

/** Returns `organization/project/stack` for a stack of this project. */
export function fullStackName(stack = pulumi.getStack()): string {
  return `${pulumi.getOrganization()}/${pulumi.getProject()}/${stack}`;
}

/** Returns the name for `--stack`. Only Pulumi Cloud has real organizations. */
export function stackName(): string {
  const organization = pulumi.getOrganization();
  return `${organization === "organization" ? "" : `${organization}/`}${pulumi.getStack()}`;
}

/**
 * Returns the run's one reference to a stack. It has no parent, because the engine ignores the aliases of a resource
 * that is only read.
 */
export function referenceTo(stack: string): pulumi.StackReference {
  const create = () => new pulumi.StackReference(fullStackName(stack));
  return stackRun().references.getOrInsertComputed(stack, create);
}

/** Returns the stack's state from before this run. It is read only once. */
export function stackState(): Promise<StackResources> {
  return (stackRun().state ??= readState());
}

async function readState(): Promise<StackResources> {
  const answer = (await pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", {
    stackName: fullStackName(),
  })) as { outputs?: StackResources };
  // The outputs of commands are most of the state, and only the nonce depends on them.
  return Object.fromEntries(
    Object.entries(answer.outputs ?? {}).map(([urn, resource]) => [
      urn,
      resource.type.startsWith("command:")
        ? { type: resource.type, outputs: { stdin: digestOf(resource.outputs?.["stdin"]) } }
        : resource,
    ]),
  );
}

function digestOf(value: unknown): string {
  return createHash("sha256")
    .update(JSON.stringify(value ?? null))
    .digest("base64");
}

/**
 * Returns what the engine's command line asks for, such as targets or an update plan.
 * @throws RunError if an inline program cannot tell which of several engines is its own
 */
export function engineCommand(): EngineCommand {
  return (stackRun().command ??= findEngineCommand());
}

/** Returns the command lines of the engines that may be running this program. */
export function engineLines(): (readonly string[])[] {
  if (isInline()) return enginesBelow(process.pid, pulumi.getStack(), runningProcesses());
  const given = process.env[ARGUMENTS_VARIABLE];
  return given ? [JSON.parse(given) as string[]] : engineAbove(process.pid, ownLineage());
}

/** Returns whether the engine is known to run `pulumi preview`, and none of our commands has started it. */
export function isPlainPreview(): boolean {
  const lines = process.env[ARGUMENTS_VARIABLE] ? [] : engineLines();
  return lines.length > 0 && lines.every(isPreviewCommand);
}

function findEngineCommand(): EngineCommand {
  const stack = pulumi.getStack();
  const commands = engineLines().map((line) => readEngineCommand(line, process.env));
  // The embedded engine has none of the options in question, and mocks have no engine.
  const isRealEngine = pulumi.runtime.getEngine() && process.env["PULUMI_ENGINE"] !== "embedded";
  if (commands.length === 0 && isRealEngine) void pulumi.log.warn(NO_ENGINE_FOUND);
  if (new Set(commands.map(({ skipsUpdates }) => skipsUpdates)).size > 1)
    throw new pulumi.RunError(
      `this process updates a stack named ${stack} while it refreshes or destroys another of that name with runProgram. Nothing was changed. Run one after the other`,
    );
  const command =
    commands.find(({ usesPlan, destroys }) => usesPlan || destroys) ?? commands[0] ?? PLAIN_UPDATE;
  // With several candidate engines, it is unknown whose `--target` and `--exclude` apply to this run.
  return commands.length > 1 && commands.some(({ selection }) => selection)
    ? { ...command, selection: { targets: [], excluded: [], isExact: false } }
    : command;
}

/** Returns whether the engine refreshes the state before this run, by an option or by `options.refresh` of the project. */
export function isRefreshing(): boolean {
  if (engineCommand().refreshes) return true;
  const file = join(process.env["PULUMI_NODEJS_ROOT_DIRECTORY"] ?? ".", "Pulumi.yaml");
  return existsSync(file) && /\brefresh: *["']?always\b/.test(readFileSync(file, "utf8"));
}

/** Logs an error that does not fail the run by itself. In an inline program every error would, so it is a warning there. */
export function logError(text: string, resource?: pulumi.Resource): void {
  void pulumi.log[isInline() ? "warn" : "error"](text, resource);
}

/**
 * Records that `up` has work that Pulumi does not see, such as an API call. Without this, `fleet repair` would stop
 * after a preview with no changes.
 */
export function noteOwnWork(): void {
  stackRun().hasOwnWork = true;
}

/** Marks the run as failed. It goes on and saves its outputs, but the engine deletes nothing, and reports a failure. */
export function failRun(): void {
  stackRun().hasFailed = true;
}

/** Records a failure outside the hosts that fails the update, so that its recap is red too. */
export function noteFailure(why: string): void {
  stackRun().failures.add(why);
}

export function hasRunFailed(): boolean {
  return stackRun().hasFailed;
}
