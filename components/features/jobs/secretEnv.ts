/** Reads `p2p:secretEnv`, and selects a host's variables. Pure. No message contains a value. */

import { isMapping } from "../../../hosts/mapping";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { expectedName, expectedValue } from "../../../hosts/variables";
import { matchesLimit, uselessPatterns } from "../../fleet/common/limit";
import { parseJson } from "../../shared/json";

export interface SecretVariable {
  readonly name: string;
  readonly value: string;
  /** Host patterns; empty: every host. */
  readonly hosts: readonly string[];
}

export interface SecretEnv {
  readonly variables: readonly SecretVariable[];
  /** The mistakes in the setting, one sentence each. */
  readonly mistakes: readonly string[];
}

const KEY = "p2p:secretEnv";
const PATTERN = /^[\w.*?-]+$/;

/** @param text JSON: a key with a value is a variable for all hosts, and a key with a mapping is a list of host patterns */
export function readSecretEnv(text: string): SecretEnv {
  const root = parseJson(text);
  if (!isMapping(root)) {
    const advice = `pulumi config set --secret --path '${KEY}.HOSTS.NAME'`;
    const mistake = `${KEY}: expected a mapping; set each one with ${advice}, where HOSTS names those that need it, such as lambda-*,h1`;
    return { variables: [], mistakes: [mistake] };
  }
  const variables: SecretVariable[] = [];
  const mistakes: string[] = [];
  const add = (place: string, name: string, value: unknown, hosts: readonly string[]): void => {
    const expected = expectedName(name) ?? expectedValue(value);
    if (expected === undefined) variables.push({ name, value: String(value), hosts });
    else mistakes.push(`${place}.${shownKey(name)}: expected ${expected}`);
  };
  for (const [key, entry] of Object.entries(root)) {
    const hosts = key.split(/[\s,]+/).filter((pattern) => pattern !== "");
    if (!isMapping(entry)) add(KEY, key, entry, []);
    else if (hosts.length === 0 || !hosts.every((pattern) => PATTERN.test(pattern)))
      mistakes.push(`${KEY}.${shownKey(key)}: expected host patterns such as lambda-*,h1`);
    else
      for (const [name, value] of Object.entries(entry)) add(`${KEY}.${key}`, name, value, hosts);
  }
  return { variables, mistakes };
}

/** Shortens a key for messages, because one that was typed as `NAME=value` has a secret in it. */
function shownKey(key: string): string {
  return key.replace(/[^\w,*?.-].*/s, "…");
}

function variablesFor(variables: readonly SecretVariable[], host: string): SecretVariable[] {
  return variables.filter(({ hosts }) => matchesLimit(host, hosts));
}

/** Returns a host's variables, sorted by name. One that is limited to some hosts overrides one for all. */
export function secretsOf(
  variables: readonly SecretVariable[],
  host: string,
): Record<string, string> {
  const ordered = variablesFor(variables, host).sort((a, b) =>
    a.name === b.name ? a.hosts.length - b.hosts.length : a.name < b.name ? -1 : 1,
  );
  return Object.fromEntries(ordered.map(({ name, value }) => [name, value]));
}

/**
 * Returns one sentence for each variable that would have two values on a host.
 * @param defaults variables of `p2p:ringrift`, which a secret one overrides when the daemon starts
 */
export function conflictsIn(
  variables: readonly SecretVariable[],
  hosts: readonly Pick<DeployHostPlan, "name" | "environment">[],
  defaults: Readonly<Record<string, string>> = {},
): string[] {
  const conflicts = new Map<string, string>();
  for (const host of hosts) {
    const own = variablesFor(variables, host.name);
    const limited = own.filter((variable) => variable.hosts.length > 0);
    for (const { name } of own) {
      if (conflicts.has(name)) continue;
      const values = new Set(limited.filter((one) => one.name === name).map((one) => one.value));
      if (values.size > 1)
        conflicts.set(name, `several patterns match ${host.name}, with different values`);
      else if (Object.hasOwn(host.environment, name) && host.environment[name] !== defaults[name])
        conflicts.set(name, `${host.name} also gets it from p2p:env or p2p_env; keep one`);
    }
  }
  return [...conflicts].map(([name, problem]) => `${KEY}: ${name}: ${problem}`);
}

/** Returns a warning for each pattern that matches none of the inventory's hosts. */
export function strayPatterns(
  variables: readonly SecretVariable[],
  names: readonly string[],
): string[] {
  const patterns = [...new Set(variables.flatMap(({ hosts }) => hosts))];
  return uselessPatterns(patterns, names).map(
    (pattern) => `${KEY}: ${JSON.stringify(pattern)} matches no host`,
  );
}

export interface CheckedSecretEnv extends SecretEnv {
  readonly warnings: readonly string[];
}

/** Reads the setting, and compares it with the plan. */
export function checkSecretEnv(
  text: string,
  plan: FleetPlan,
  defaults?: Readonly<Record<string, string>>,
): CheckedSecretEnv {
  const { variables, mistakes } = readSecretEnv(text);
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  return {
    variables,
    mistakes: [...mistakes, ...conflictsIn(variables, deployed, defaults)],
    warnings: strayPatterns(variables, [...plan.hosts.keys()]),
  };
}
