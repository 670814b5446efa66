/** Loads the inventory's path and the settings that `pulumi up` uses for a stack, for commands with `--stack`. */

import { basename, isAbsolute, join } from "node:path";
import { Option } from "commander";
import { checkSecretEnv } from "../../../components/features/jobs/secretEnv";
import { planTunnels } from "../../../components/features/tunnels/plan";
import { type FleetPolicy } from "../../../components/fleet/conditions/policy";
import { type Division, divisionOf, shardFaults } from "../../../components/fleet/run/shard/parts";
import { readShardSettings } from "../../../components/fleet/run/shard/sharedSettings";
import { fileMistakesOf } from "../../../components/fleet/settings/fileMistakes";
import {
  type FleetSettings,
  type ReadSettings,
  readSettings,
  type SettingsSource,
} from "../../../components/fleet/settings/fleetSettings";
import { planOptionsOf } from "../../../components/fleet/settings/planOptions";
import { presetVariables } from "../../../components/fleet/settings/preset";
import { SECRETS, secretsInClear } from "../../../components/fleet/settings/secrets";
import { strayNames } from "../../../components/fleet/settings/strayNames";
import { loginsInClear } from "../../../components/host/urlCredentials";
import { type Refuse } from "../../../components/shared/pulumiFiles/openConfig";
import { type Finding, formatFinding } from "../../../hosts/finding";
import { type PlanOptions } from "../../../hosts/plan/planFleet";
import { type FleetPlan } from "../../../hosts/plan/types";
import { DEFAULT_INVENTORY } from "../inventory/inventoryFile";
import { UsageError } from "../terminal/usageError";
import { stackForInventory } from "./choice";
import { rememberedFailover } from "./failover";
import { readStackFiles, type StackFiles, type Unopened } from "./files";
import {
  goOnWithout,
  type Mistake,
  mistakeOf,
  type NeededSettings,
  refuseOrWarn,
} from "./mistakes";
import { siblingOf } from "./name";

export const stackOption = (): Option =>
  new Option(
    "-s, --stack <name>",
    "with the inventory and the settings of Pulumi.<name>.yaml (default: the selected stack, or the only one)",
  );

export const inventoryOption = (): Option =>
  new Option("--file <file>", `inventory (default: the stack's, or ${DEFAULT_INVENTORY})`);

/** Holds the inventory's path and the settings of a command. */
export interface StackContext {
  /** This is undefined if no stack was named or selected, and the project does not have exactly one. */
  readonly stack: string | undefined;
  /** Path of the inventory; `-` is standard input. */
  readonly file: string;
  /** With failover or a named standby, the first use reads the stack's state. */
  readonly planOptions: PlanOptions;
  /** Without a stack, these are the defaults. */
  readonly settings: FleetSettings;
  readonly policy: FleetPolicy;
  /** The probe of a slow host may take this long. */
  readonly probeSeconds: number;
  /** Monitors that the stack names; empty if they are chosen automatically. */
  readonly monitors: readonly string[];
  /** Returns the names of the tunnels that the fleet's service token protects. */
  readonly guardedNames: (plan: FleetPlan) => string[];
  /**
   * Prints mistakes in the stack's settings that do not prevent a plan.
   * @param withFindings false if the caller shows `findings` itself
   * @returns true if `pulumi up` would refuse them
   */
  readonly reportFaults: (plan: FleetPlan | undefined, withFindings?: boolean) => boolean;
  /** Mistakes at a position of the stack's file. */
  readonly findings?: readonly Finding[];
  /** Divides the fleet over its stacks. It is undefined if the fleet is not divided, or no stack is named. */
  readonly divide?: (plan: FleetPlan) => Division;
}

interface StackOptions {
  readonly stack?: string;
  readonly controller?: string;
  /** The command contacts no host and writes no file. */
  readonly onlyReports?: boolean;
}

/**
 * Chooses the stack, and reads its settings.
 * @param inventory the inventory's path; by default the stack's, or the default one
 * @param needs the settings that the command needs besides that path. Others with a mistake have their defaults, and
 * get a warning.
 * @throws UsageError with every mistake in the stack's settings, if one is in a needed setting
 */
export function loadStackContext(
  inventory: string | undefined,
  { stack: named, controller, onlyReports = false }: StackOptions,
  needs: NeededSettings = [],
): StackContext {
  const { stack, file: given } =
    named === undefined ? stackForInventory(inventory) : { stack: named, file: inventory };
  if (stack === undefined) return withoutStack(given, controller);
  const refusals: Mistake[] = [];
  const refuse: Refuse = (key, message) => refusals.push(mistakeOf(message, key));
  const { file, folder, values, encrypted, imported, variables, unopened } = readStackFiles(
    stack,
    refuse,
  );
  // As in `up`, they replace those of the shell.
  Object.assign(process.env, variables);
  const isHarmless = onlyReports || needs.length === 0;
  if (unopened)
    goOnWithout(unopened.error, isHarmless && (given !== undefined || unopened.knowsInventory));
  const names = [...values.keys()];
  const name = basename(stack);
  const read = readOf(stack, sourceOf({ values, unopened }), refuse);
  if (read.unopened) goOnWithout(read.unopened.error, isHarmless);
  const { settings, mistakes } = read;
  // What the files lack may be in the environment.
  const missing = (unopened ?? read.unopened) ? [] : read.missing;
  const inFile = (text: string): string => {
    const isImported = imported.some((one) => one === mistakeOf(text).setting);
    return `${file}${isImported ? " with its ESC environment" : ""}: ${text}`;
  };
  refuseOrWarn(
    [...refusals, ...mistakes.map((text) => mistakeOf(text))].map((one) => ({
      ...one,
      text: inFile(one.text),
    })),
    needs === "all" || given !== undefined ? needs : ["inventory", ...needs],
    missing.map(inFile),
  );
  const isEncrypted = (setting: string): boolean => encrypted.includes(setting);
  const inClear = [
    ...secretsInClear(names, isEncrypted),
    ...loginsInClear(settings.logins, isEncrypted),
  ];
  const findings = fileMistakesOf(folder, name);
  let planOptions: PlanOptions | undefined;
  return {
    stack,
    findings,
    file: given ?? pathFrom(folder, settings.inventory),
    get planOptions() {
      return (planOptions ??= planOptionsOf({
        ...settings,
        controller: controller ?? settings.controller,
        failedOver: rememberedFailover(stack, settings),
      }));
    },
    settings,
    policy: settings.policy,
    probeSeconds: settings.probeSeconds,
    monitors: settings.monitoring?.hosts ?? [],
    guardedNames: (plan) => guardedNames(settings, plan),
    reportFaults: (plan, withFindings = true) => {
      if (withFindings)
        for (const finding of findings) process.stderr.write(`${formatFinding(finding)}\n`);
      const ofPlan = plan && faultsWithPlan(plan, settings, name, values.get("secretEnv"));
      const refused = [...missing, ...(ofPlan?.refused ?? [])];
      for (const text of [...refused, ...inClear, ...(ofPlan?.notes ?? [])])
        process.stderr.write(`${inFile(text)}\n`);
      return refused.length > 0 || ofPlan?.matchesNone === true;
    },
    ...(settings.shard ? { divide: (plan) => divisionOf(plan, settings, name) } : {}),
  };
}

/** Returns the default settings, for a command that has only an inventory. */
function withoutStack(file: string | undefined, controller: string | undefined): StackContext {
  // Its plan has no forwarders, so the defaults that need them do not apply.
  const get = (name: string) => (name === "paths" ? '{"enabled": false}' : undefined);
  const { settings } = readSettings({ names: [], get });
  return {
    stack: undefined,
    file: file ?? DEFAULT_INVENTORY,
    planOptions: controller === undefined ? {} : { controller },
    settings,
    policy: settings.policy,
    probeSeconds: settings.probeSeconds,
    monitors: [],
    guardedNames: () => [],
    reportFaults: () => false,
  };
}

/** Finds the mistakes in the settings that show only beside the plan, such as the name of a host that is not there. */
function faultsWithPlan(
  plan: FleetPlan,
  settings: FleetSettings,
  stack: string,
  secretEnv: string | undefined,
): { refused: readonly string[]; notes: string[]; matchesNone: boolean } {
  const stray = strayNames(settings, plan);
  const defaults = presetVariables(settings.presetOrigins);
  // Names and patterns are readable, unless the whole mapping was encrypted as one value.
  const env = secretEnv?.startsWith("{") ? checkSecretEnv(secretEnv, plan, defaults) : undefined;
  return {
    refused: env?.mistakes ?? [],
    notes: [...stray.mistakes, ...shardFaults(plan, settings, stack), ...(env?.warnings ?? [])],
    matchesNone: stray.matchesNone,
  };
}

/**
 * Returns the settings to check. An environment that cannot be opened is assumed to have the secrets that they need.
 */
function sourceOf({ values, unopened }: Pick<StackFiles, "values" | "unopened">): SettingsSource {
  return {
    names: unopened ? withAssumedSecrets(values) : [...values.keys()],
    get: (name) => values.get(name),
  };
}

/** Returns the names of the settings, and of the secrets that they need. */
export function withAssumedSecrets(values: StackFiles["values"]): string[] {
  const get = (name: string): string | undefined => values.get(name);
  const faultsWith = (names: readonly string[]): number => {
    const { settings, mistakes, missing } = readSettings({ names, get });
    return mistakes.length + missing.length + (settings.lacksIdentitySecret ? 1 : 0);
  };
  const names = [...values.keys()];
  for (const secret of SECRETS)
    if (faultsWith([...names, secret]) < faultsWith(names)) names.push(secret);
  return names;
}

/** Reads a stack's settings. With `p2p:shard.voters`, most of them come from the file of the stack with the voters. */
export function readOf(
  stack: string,
  own: SettingsSource,
  refuse?: Refuse,
): ReadSettings & { readonly unopened?: Unopened } {
  const read = readSettings(own);
  const voters = read.settings.shard?.voters ?? null;
  if (voters === null) return read;
  try {
    const { values, unopened } = readStackFiles(siblingOf(stack, voters), refuse);
    const shared = sourceOf({ values, unopened });
    return { ...readShardSettings(own, shared, voters), unopened };
  } catch (error) {
    if (!refuse || !(error instanceof UsageError)) throw error;
    refuse("p2p:shard", `p2p:shard.voters: ${error.message}`);
    return { ...read, settings: { ...read.settings, shard: null } };
  }
}

function guardedNames(
  { cloudflare, state }: Pick<FleetSettings, "cloudflare" | "state">,
  plan: FleetPlan,
): string[] {
  if (!cloudflare?.access || state !== "present") return [];
  const { nodes, entry } = planTunnels(plan, cloudflare);
  return [...nodes.values(), ...(entry ? [entry] : [])].map(({ hostname }) => hostname);
}

function pathFrom(folder: string, path: string): string {
  return isAbsolute(path) ? path : join(folder, path);
}

export function probeSecondsOption(): Option {
  return new Option(
    "--seconds <n>",
    "time limit for probing a host that answers slowly (default: p2p:probeSeconds)",
  );
}
