/**
 * The only file of the program that uses members which Pulumi's SDK does not declare. A program may bring another version
 * of the SDK, so `requireSdkMembers` looks for them before anything is registered.
 */

import { type AsyncLocalStorage } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { version as installedVersion } from "@pulumi/pulumi/package.json";
import { dependencies } from "../../../package.json";
import { isOlder } from "../../shared/version";

/** Most tests run with the oldest version that package.json allows. test/package/ownSdk.e2e.test.ts takes the newest. */
const OLDEST_TESTED = dependencies["@pulumi/pulumi"].replace("^", "");
const NEWEST_TESTED = "3.280.0";

interface OutputInternals<T> {
  readonly isKnown: Promise<boolean>;
  readonly isSecret: Promise<boolean>;
  /** Never settles for an output of a failed resource; `isKnown` does. */
  promise(): Promise<T>;
}

const sdk = pulumi as unknown as {
  readonly unknown: unknown;
  readonly runtime: { isConfigSecret(key: string): boolean };
};

const inlineStorage = () =>
  (globalThis as { asyncLocalStorage?: AsyncLocalStorage<unknown> }).asyncLocalStorage;

/** Returns the connection to the engine in an inline program. Only there does it belong to this run alone. */
const inlineMonitor = () =>
  (isInline() ? pulumi.runtime.getMonitor() : undefined) as
    { signalAndWaitForShutdown(request: unknown, done: (error: null) => void): void } | undefined;

export function internalsOf<T>(output: pulumi.Output<T>): OutputInternals<T> {
  return output as unknown as OutputInternals<T>;
}

/** Returns the SDK's marker for a value that a preview does not know. */
export function unknownValue(): unknown {
  return sdk.unknown;
}

export function isConfigSecret(key: string): boolean {
  return sdk.runtime.isConfigSecret(key);
}

/** Returns whether this is an inline program of the Automation API, whose process does other things too. */
export function isInline(): boolean {
  return inlineStorage()?.getStore() !== undefined;
}

/**
 * Returns a resource's children. The SDK sets this member only with the first child, so its presence cannot be checked,
 * and callers have to be safe with an empty list.
 */
export function childrenOf(parent: pulumi.Resource | undefined): pulumi.Resource[] {
  const internals = parent as { __childResources?: Set<pulumi.Resource> } | undefined;
  return [...(internals?.__childResources ?? [])];
}

/** Returns whether a resource has `protect`, of its own or from a parent. It is false if the SDK does not tell. */
export function isProtected(resource: pulumi.Resource | undefined): boolean {
  return (resource as { __protect?: boolean } | undefined)?.__protect === true;
}

/**
 * Keeps the engine from deleting what a failed fleet did not register. After an inline program that did not throw, the
 * SDK tells the engine to delete before it looks for errors, so this run's own connection leaves that message out.
 */
export function preventDeletions(): void {
  const monitor = inlineMonitor();
  if (monitor) monitor.signalAndWaitForShutdown = (_, done) => done(null);
}

/** Returns the names of the members that the installed SDK lacks. */
function missingMembers(): string[] {
  const isFunction = (value: unknown): boolean => typeof value === "function";
  // An output is a proxy that returns another output for any unknown member, so the checks look for functions.
  const output: Partial<OutputInternals<null>> = internalsOf(pulumi.output(null));
  const monitor = inlineMonitor();
  const guard = "which keeps a failed inline program from deleting the fleet";
  const present = {
    "Output.isKnown": isFunction(output.isKnown?.then),
    "Output.isSecret": isFunction(output.isSecret?.then),
    "Output.promise": "promise" in output && isFunction(output.promise),
    unknown: sdk.unknown !== undefined,
    "runtime.isConfigSecret": isFunction(sdk.runtime.isConfigSecret),
    [`asyncLocalStorage (${guard})`]: isFunction(inlineStorage()?.getStore),
    [`signalAndWaitForShutdown (${guard})`]:
      !monitor || isFunction(monitor.signalAndWaitForShutdown),
  };
  return Object.entries(present).flatMap(([name, isPresent]) => (isPresent ? [] : [name]));
}

/**
 * Checks the SDK. Call it synchronously from the user's program: the SDK deletes nothing after a program that throws.
 * @throws RunError if the SDK lacks a member
 */
export function requireSdkMembers(): void {
  const missing = missingMembers();
  if (missing.length === 0) return;
  // The run has to fail even if the caller catches the error, or the engine would delete the fleet's resources.
  if (!isInline() && pulumi.runtime.hasEngine()) process.exitCode = 1;
  preventDeletions();
  throw new pulumi.RunError(
    `p2p-fleet cannot run with @pulumi/pulumi ${installedVersion}, which lacks ${missing.join(", ")}. Nothing was changed. Install @pulumi/pulumi ${OLDEST_TESTED}`,
  );
}

/** Returns a warning if the SDK is older or newer than the versions that were tested. */
export function untestedSdkWarning(version: string = installedVersion): string | undefined {
  if (!isOlder(version, OLDEST_TESTED) && !isOlder(NEWEST_TESTED, version)) return undefined;
  const tested = [...new Set([OLDEST_TESTED, NEWEST_TESTED])].join(" to ");
  return `p2p-fleet is tested with @pulumi/pulumi ${tested}, and this program runs with ${version}; if the run misbehaves, install ${NEWEST_TESTED}`;
}
