/** Reads a fleet's settings from the stack's configuration, or from the arguments of `new Fleet`. */

import { isAbsolute, resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import { type ConfigSource } from "../run/fleetConfig";
import { settingValue } from "../settings/fleetSettings";
import { SECRETS } from "../settings/secrets";
import { refuseFileMistakes } from "./fileMistakes";
import { internalsOf, isConfigSecret } from "./sdk";

export type Arguments = Readonly<Record<string, unknown>>;

/** Returns the folder of Pulumi.yaml, or the working directory if the SDK does not know it, as in an inline program. */
function projectDirectory(): string {
  const folder = pulumi.getRootDirectory();
  return isAbsolute(folder) ? folder : process.cwd();
}

/** Returns a source for the stack's `p2p:` settings. */
export function stackSource(): ConfigSource {
  const all = pulumi.runtime.allConfig();
  const names = Object.keys(all).flatMap((key) => (key.startsWith("p2p:") ? key.slice(4) : []));
  return {
    isOfStack: true,
    names,
    get: (name) => all[`p2p:${name}`],
    isEncrypted: (name) => isConfigSecret(`p2p:${name}`),
    directory: projectDirectory(),
  };
}

/** Returns `stackSource()`, unless the stack's file has a `p2p:` setting that Pulumi ignores or changes. */
export function checkedStackSource(): ConfigSource {
  const folder = pulumi.getRootDirectory();
  if (isAbsolute(folder)) refuseFileMistakes(folder);
  return stackSource();
}

/** Returns the stack's `p2p:` settings as arguments for `new Fleet`. */
export function stackArguments(): Arguments {
  const source = checkedStackSource();
  const entries = source.names.map((name) => {
    const text = source.get(name) ?? "";
    const value = isSecretSetting(name) ? text : (settingValue(text) ?? "");
    return [name, source.isEncrypted(name) ? pulumi.secret(value) : value];
  });
  return Object.fromEntries(entries) as Arguments;
}

const isSecretSetting = (name: string): boolean => (SECRETS as string[]).includes(name);

/** Waits for an input and all outputs inside it. Returns its value, and whether that is known and secret. */
export async function resolveInput(input: unknown) {
  const output = internalsOf<unknown>(pulumi.output(input));
  const [isKnown, isSecret, value] = await Promise.all([
    output.isKnown,
    output.isSecret,
    output.promise(),
  ]);
  return { isKnown, isSecret, value };
}

/** Names the arguments that depend on resources which do not exist yet. */
export interface UnknownArguments {
  readonly unknown: readonly string[];
}

const SECRET_INVENTORY =
  "inventory: has a secret value, which previews and the state would show in clear; if that is intended, wrap it in pulumi.unsecret";

/** Returns a source for the arguments of `new Fleet`, once the outputs among them have resolved. */
export async function argumentSource(args: Arguments): Promise<ConfigSource | UnknownArguments> {
  const resolved = await Promise.all(
    Object.entries(args).map(async ([name, input]) => ({ name, ...(await resolveInput(input)) })),
  );
  const unknown = resolved.filter(({ isKnown }) => !isKnown).map(({ name }) => name);
  if (unknown.length > 0) return { unknown };
  const given = resolved.filter(({ value }) => value !== undefined && value !== null);
  const encrypted = given.filter(({ isSecret }) => isSecret).map(({ name }) => name);
  const values = new Map(given.map(({ name, value }) => [name, value]));

  const directory = values.get("directory") ?? ".";
  if (typeof directory !== "string")
    throw new pulumi.RunError("directory: expected the path of a folder");
  values.delete("directory");
  const inventory = values.get("inventory");
  const isObject = typeof inventory === "object";
  if (isObject && encrypted.includes("inventory")) throw new pulumi.RunError(SECRET_INVENTORY);
  // An inventory that is passed as an object has no file name, so messages call it "inventory".
  if (isObject) values.set("inventory", "inventory");
  return {
    names: [...values.keys()],
    get(name) {
      const value = values.get(name);
      return value === undefined || typeof value === "string" ? value : JSON.stringify(value);
    },
    isEncrypted: (name) => encrypted.includes(name) || isSecretSetting(name),
    directory: resolve(projectDirectory(), directory),
    // The daemon reads YAML 1.1, in which texts such as `on` need quotes.
    ...(isObject && {
      inventoryText: stringify(inventory, { version: "1.1", aliasDuplicateObjects: false }),
    }),
  };
}
