/** Reads the settings of the Pulumi provider that a fleet's resources use. */

import * as pulumi from "@pulumi/pulumi";
import { type Scope } from "../run/fleetConfig";
import { valueOf } from "./engineRecord";
import { textOf } from "./secretText";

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
