/** Runs every check that the earlier ones leave possible, and prints each as it is known. */

import { recordHostsOf } from "../../components/features/repair/records";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { readState } from "../../components/fleet/state/read";
import { type CheckedInventory } from "../../hosts/checkedInventory";
import { type ProviderName } from "../../hosts/providers";
import { DEFAULT_INVENTORY } from "../shared/inventory/inventoryFile";
import { LIST_APIS } from "../shared/providerLists/fetchPages";
import { stackForPulumi } from "../shared/stack/choice";
import { importCredentials } from "../shared/stack/files";
import { shortName } from "../shared/stack/name";
import { printJson } from "../shared/terminal/terminal";
import { checkCloudflare, checkProvider, checkTailscale } from "./apis";
import { type BackendChecks, checkBackend, type OpenConfig } from "./backend";
import { blindSpots } from "./blindSpots";
import { type Check, failed, ok, reasonOf, renderCheck, skipped, withoutSecrets } from "./check";
import { checkCode } from "./code";
import { askOfPasses, lastOutputs } from "./lastRuns";
import { checkProduction, type ProductionStack } from "./production";
import { checkPackages, checkPlugins, checkPulumi } from "./programs";
import {
  checkInventory,
  checkProject,
  checkSettings,
  type InventoryChecks,
  type SettingsChecks,
} from "./project";
import { type PulumiCall, pulumiCall } from "./pulumiCall";
import { checkSsh } from "./ssh";

export interface DoctorOptions {
  readonly stack?: string;
  readonly offline?: boolean;
  readonly production?: boolean;
  readonly json?: boolean;
}

const SECRET_NAME = /(TOKEN|SECRET|PASSPHRASE|PASSWORD|API_?KEY)$/i;

const secretsIn = (entries: Iterable<readonly [string, string | undefined]>): string[] =>
  [...entries].flatMap(([name, value]) => (value && SECRET_NAME.test(name) ? [value] : []));

export async function runDoctor(options: DoctorOptions): Promise<void> {
  const { env } = process;
  const chosen = options.stack === undefined ? stackForPulumi().name : undefined;
  const stack = chosen === undefined ? options.stack : shortName(chosen);
  const secrets = secretsIn(Object.entries(env));
  const checks: Check[] = [];
  const report = (...found: readonly Check[]): void => {
    for (const check of found.map((one) => withoutSecrets(one, secrets))) {
      checks.push(check);
      if (!options.json) process.stdout.write(renderCheck(check));
    }
  };

  // An older Node has ended the command before this.
  report(ok("node", process.versions.node));
  const { check: cli, pulumi } = await checkPulumi(env);
  const { check: projectFile, project } = checkProject();
  report(cli, projectFile, ...(project ? [checkPackages(project.file)] : []));
  const own: SettingsChecks =
    project && stack !== undefined
      ? checkSettings(stack)
      : { checks: [skipped("settings", "needs a stack")] };
  if (pulumi) report(checkPlugins(pulumi, own.settings, project?.file));
  const {
    checks: backend,
    config,
    url,
  }: BackendChecks = pulumi && project
    ? await checkBackend(pulumiCall(pulumi), project, stack, env)
    : { checks: [skipped("login", "needs the Pulumi CLI and a project")] };
  if (config) secrets.push(...config.secrets, ...secretsIn(config.values));
  report(...backend, ...own.checks);
  if (stack !== undefined && config && own.settings && !options.offline) {
    try {
      secrets.push(...secretsIn(Object.entries(importCredentials(stack))));
    } catch (error) {
      report(failed("decryption", reasonOf(error), `see: pulumi config --open --stack ${stack}`));
    }
  }
  const { check, fleet, plan }: InventoryChecks = own.isUnknown
    ? { check: skipped("inventory", "needs the stack's ESC environment") }
    : checkInventory(own.inventory ?? DEFAULT_INVENTORY, own.settings);
  report(check, ...(await checkSsh(plan)));
  const hasStack = pulumi && stack !== undefined && url !== undefined;
  if (hasStack) report(...(await checkCode(pulumiCall(pulumi), stack, env)));
  report(...(own.unusable ?? []).map((name) => skipped(name, "needs valid settings and pins")));
  if (options.offline) report(skipped("APIs", "--offline"));
  else for (const found of checkApis(own.settings, config, fleet)) report(...[await found].flat());
  const { settings, names = [] } = own;
  if (options.production && hasStack && settings && plan)
    report(
      ...(await withLastRuns(
        pulumiCall(pulumi),
        { stack, backend: url, settings, names, plan },
        options,
      )),
    );
  else if (options.production)
    report(failed("production", "needs the stack and its inventory", "correct the failures above"));
  else if (settings?.monitoring && plan) report(...blindSpots(plan, {}));

  const isFine = checks.every(({ status }) => status !== "failed");
  if (options.json) printJson({ ok: isFine, stack: stack ?? null, checks });
  process.exitCode = isFine ? 0 : 1;
}

async function withLastRuns(
  pulumi: PulumiCall,
  known: Omit<ProductionStack, "outputs" | "passMinutes">,
  { offline }: DoctorOptions,
): Promise<Check[]> {
  const { stack, settings, plan } = known;
  let outputs;
  try {
    outputs = readState(await lastOutputs(pulumi, stack, process.env));
  } catch (error) {
    return [failed("production", reasonOf(error), `see: pulumi stack export --stack ${stack}`)];
  }
  const isAsked = !offline && settings.repair && "repair" in outputs;
  const recordHosts = isAsked ? recordHostsOf(plan, settings.monitoring?.hosts) : [];
  return checkProduction({ ...known, outputs, ...(await askOfPasses(recordHosts)) });
}

/** Starts the checks of all APIs at once. */
function checkApis(
  settings: FleetSettings | undefined,
  config: OpenConfig | undefined,
  fleet: CheckedInventory | undefined,
): Promise<Check | Check[]>[] {
  const { env } = process;
  // The stack's settings override the environment's credentials and addresses, so those alone prove nothing.
  const withConfig = (name: string, check: (values: OpenConfig["values"]) => Promise<Check>) =>
    config ? check(config.values) : Promise.resolve(skipped(name, "needs the decrypted settings"));
  const { tailnet, cloudflare } = settings ?? {};
  const used = new Set<string>([...(fleet?.hosts.values() ?? [])].map(({ provider }) => provider));
  const providers = (Object.keys(LIST_APIS) as ProviderName[]).filter((name) => used.has(name));
  return [
    ...(tailnet ? [withConfig("tailscale", (values) => checkTailscale(tailnet, values, env))] : []),
    ...(cloudflare
      ? [withConfig("cloudflare", (values) => checkCloudflare(cloudflare, values, env))]
      : []),
    ...providers.map((provider) => checkProvider(provider, env)),
  ];
}
