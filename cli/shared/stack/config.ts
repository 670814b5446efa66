/** Reads a stack's settings from Pulumi; without a name, those of the selected stack. */

import * as z from "zod";
import { type FleetSettings, readSettings } from "../../../components/fleet/settings/fleetSettings";
import { UsageError } from "../terminal/usageError";
import { chosenStack } from "./choice";
import { hasEnvironment, importCredentials, requireEnvironment } from "./files";
import { mistakeOf, type NeededSettings, refuseOrWarn } from "./mistakes";
import { parsePulumi, runPulumi } from "./pulumi";

/** Has the settings by full name, such as `cloudflare:apiToken`. A hidden secret is `[secret]`. */
export type StackConfig = ReadonlyMap<string, string>;

const schema = z.record(z.string(), z.object({ value: z.string().optional() }));

/**
 * Asks Pulumi for the settings.
 * @param withSecrets needs the stack's passphrase; also sets the credentials of its ESC environments in this process
 * @throws UsageError with Pulumi's message
 */
export function readStackConfig(stack: string | undefined, withSecrets: boolean): StackConfig {
  const args = ["config", "--json", ...(withSecrets ? ["--show-secrets"] : [])];
  const name = stack ?? chosenStack();
  if (name !== undefined && hasEnvironment(name)) {
    requireEnvironment(name);
    if (withSecrets) importCredentials(name);
    args.push("--open");
  }
  return stackConfigOf(parsePulumi(runPulumi(args, stack, "no settings")));
}

function stackConfigOf(value: unknown): StackConfig {
  const parsed = schema.safeParse(value);
  if (!parsed.success) throw new UsageError("the stack's settings cannot be read");
  return new Map(
    Object.entries(parsed.data).map(([key, { value: text }]) => [key, text ?? "[secret]"]),
  );
}

/**
 * Checks and returns the `p2p:` settings.
 * @throws UsageError with every mistake, if one is in a needed setting
 */
export function settingsIn(config: StackConfig, needs: NeededSettings): FleetSettings {
  const names = [...config.keys()].flatMap((key) => (key.startsWith("p2p:") ? key.slice(4) : []));
  const { settings, mistakes } = readSettings({ names, get: (name) => config.get(`p2p:${name}`) });
  refuseOrWarn(
    mistakes.map((text) => mistakeOf(text)),
    needs,
  );
  return settings;
}
