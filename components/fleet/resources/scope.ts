/** A fleet's place in its stack, which its resources need. */

import * as pulumi from "@pulumi/pulumi";
import { valueOf } from "./commandResult";
import { type Outputs } from "../record";
import { textOf } from "./secretText";

export interface Scope {
  /** The fleet's component, from which resources inherit providers and other options. */
  readonly parent?: pulumi.Resource;
  /** Start of all resources' names, so that a stack can have several fleets. */
  readonly prefix: string;
  /** The outputs of the fleet's last finished run; empty before the first. */
  readonly lastOutputs: Outputs;
  /** For the inputs of resources that have work in this run. */
  readonly nonce: string;
}

/** Directly below the stack, without a history. */
export const TOP_LEVEL: Scope = { prefix: "", lastOutputs: {}, nonce: "0" };

/**
 * The settings of the provider that the fleet's resources use, so that the program's own requests go to the same account:
 * those of the provider in the fleet's options, else those in the stack's configuration.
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
