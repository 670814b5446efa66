/**
 * Computes a digest of each input of a run: the program, the inventory and the settings. An `up` stores them, and a
 * pass of `fleet repair` compares them, so that it never applies an edit that no person has confirmed.
 * Example: `p2p:source` names a new commit. Only that digest differs, and the pass's refusal names the setting.
 * Rules: components/features/repair/README.md
 */

import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { type Path } from "../../../../hosts/finding";
import { HOST_SCHEMA } from "../../../../hosts/schema";
import { secretsIn } from "../../../../hosts/secrets";
import { isConfigSecret } from "../../../fleet/resources/sdk";
import { textOf } from "../../../fleet/resources/secretText";
import { stackSource } from "../../../fleet/resources/source";
import { type RunStart } from "../../../fleet/run/hooks";
import { stackFileOf } from "../../../fleet/settings/fileMistakes";
import { settingValue } from "../../../fleet/settings/fleetSettings";
import { SECRETS } from "../../../fleet/settings/secrets";
import { packAgent } from "../../../host/agent";
import { shortDigest, slowDigest } from "../../../host/digest";
import { VERSION } from "../../../shared/version";
import {
  fileDigest,
  INVENTORY,
  inventoryDigest,
  PROGRAM,
  programDigest,
  SECRET_SETTINGS,
  textIfReadable,
} from "../programDigest";
import { type Inputs } from "../state";

/**
 * @param withOtherSecrets includes the secrets of the project that are not settings of the fleet
 * @param withProgram reads the program's files, of which a checkout has hundreds
 */
export async function inputsOf(
  { config, text, inventory }: RunStart,
  { withOtherSecrets = true, withProgram = true } = {},
): Promise<Inputs> {
  const { origin, fromVoters, tailnet } = config;
  const settings = [
    ...origin.names.map((name) => ({
      key: `p2p:${name}`,
      value: valueOf(origin.get(name)),
      isSecret: origin.isEncrypted(name) || (SECRETS as string[]).includes(name),
    })),
    ...otherSettings().filter(({ isSecret }) => withOtherSecrets || !isSecret),
  ];
  const secrets = Object.fromEntries([
    ...settings.flatMap(({ key, value, isSecret }) => (isSecret ? [[key, value] as const] : [])),
    ...secretsIn(inventory.root)
      .filter(({ path }) => config.inventoryCopy === "whole" || isUnderOurKey(path))
      .map(({ path, secret }) => [path.join("."), secret] as const),
  ]);
  const policy =
    tailnet?.policy.base && textIfReadable(resolve(origin.directory, tailnet.policy.base));
  return {
    [PROGRAM]: withProgram ? programDigest(stackSource().directory) : "",
    "the version of p2p-fleet": shortDigest([VERSION, packAgent().digest]),
    [INVENTORY]: inventoryDigest(text),
    ...Object.fromEntries(
      settings.flatMap(({ key, value, isSecret }) => (isSecret ? [] : [[key, shortDigest(value)]])),
    ),
    [SECRET_SETTINGS]: secretDigest(secrets),
    ...(policy && { "the tailnet's policy": shortDigest(policy) }),
    ...(fromVoters && {
      [`the settings of ${fromVoters.stack}`]: secretDigest([
        Object.fromEntries(
          fromVoters.settings.names.map((name) => [name, valueOf(fromVoters.settings.get(name))]),
        ),
        await Promise.all(SECRETS.map(async (name) => textIn(fromVoters.secrets[name]))),
      ]),
    }),
  };
}

/**
 * Returns whether a run uses the value at this place of the inventory. Other secrets must stop no pass, because
 * `--fetch` cannot see that one has been replaced.
 */
const isUnderOurKey = ([top, , key = ""]: Path): boolean =>
  top === "hosts" ? Object.hasOwn(HOST_SCHEMA, key) : String(top).startsWith("p2p_");

/** Returns the digest of the stack's own file, or undefined if it has none. */
export function stackFileDigest(): string | undefined {
  const file = stackFileOf(stackSource().directory, pulumi.getStack());
  return existsSync(file) ? fileDigest(readFileSync(file, "utf8")) : undefined;
}

const textIn = (secret: pulumi.Output<string> | undefined) => secret && textOf(secret);

/** Returns the project's own settings and the providers'. It omits the latter's secrets, which ESC may issue per run. */
function otherSettings() {
  return Object.entries(pulumi.runtime.allConfig()).flatMap(([key, text]) => {
    const [namespace = ""] = key.split(":");
    const isSecret = isConfigSecret(key);
    const isOwn = namespace === pulumi.getProject() && namespace !== "p2p";
    const isProviders = ["cloudflare", "tailscale"].includes(namespace) && !isSecret;
    return isOwn || isProviders ? [{ key, value: valueOf(text), isSecret }] : [];
  });
}

/** Parses a setting, because the order of a mapping's keys in its text depends on where Pulumi has read it. */
const valueOf = (text: string | undefined): unknown => settingValue(text) ?? "";

/** Returns a digest that is slow to compute, so that a reader of the state cannot try passwords quickly. */
function secretDigest(secrets: unknown): string {
  const salt = `p2p repair ${pulumi.getProject()} ${pulumi.getStack()}`;
  return slowDigest(secrets, salt);
}
