/** Describes a fleet's place in its stack, which its resources need for their names and parents. */

import * as pulumi from "@pulumi/pulumi";
import { valueOf } from "./commandResult";
import { type Outputs } from "../record";
import { textOf } from "./secretText";
import { type PlannedStep } from "../plan/steps";

export interface Scope {
  /** The fleet's component, from which resources inherit providers and other options. */
  readonly parent?: pulumi.Resource;
  /** All resources' names begin with this, so that a stack can have several fleets. */
  readonly prefix: string;
  /** The outputs of the fleet's last finished run; empty before the first. */
  readonly lastOutputs: Outputs;
  /** Resources that have work in this run get this value among their inputs, so that the engine sees a change. */
  readonly nonce: string;
  /** Returns a preview's steps for the fleet's resources outside the hosts. @default none */
  readonly plannedSteps?: () => Promise<readonly PlannedStep[]>;
}

/** This scope is directly below the stack, and has no earlier run. */
export const TOP_LEVEL: Scope = { prefix: "", lastOutputs: {}, nonce: "0" };

/**
 * Reads the settings of the provider that the fleet's resources use, so that the program's own requests go to the same
 * account. They come from the provider in the fleet's options, or else from the stack's configuration.
 */
export async function providerSettings<Key extends string>(
  { parent }: Scope,
  packageName: string,
  keys: readonly Key[],
): Promise<Partial<Record<Key, string>>> {
  const provider = parent?.getProvider(`${packageName}:index:Provider`);
  const config = new pulumi.Config(packageName);
  const read = (key: Key): Promise<string | undefined> | undefined => {
    if (provider) return valueOf(pulumi.output(Reflect.get(provider, key) as string | undefined));
    const secret = config.getSecret(key);
    return secret && textOf(secret);
  };
  const entries = await Promise.all(keys.map(async (key) => [key, await read(key)] as const));
  const given = entries.filter(([, text]) => typeof text === "string");
  return Object.fromEntries(given) as Partial<Record<Key, string>>;
}
