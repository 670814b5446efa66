/** Lets `--target` and its relatives take the URNs of 0.1.0 and 0.2.0. */

import {
  type Argument,
  hasSwitch,
  parseArguments,
  valuesOf,
} from "../../components/fleet/common/pulumiArguments";
import { FLEET_TYPE } from "../../components/fleet/common/record";
import { exportStateWith, type Pulumi, type StoredResource } from "../stack/state";
import { ANY_FLEET, dependentsOf, isFormer, spellingsOf } from "./formerUrns";

const TARGETS = ["target", "target-replace"];
const WITH_URN = [...TARGETS, "replace", "exclude"];

/**
 * Rewrites the URNs among Pulumi's arguments to those that the engine compares.
 * @param args of `pulumi up` or `pulumi preview`
 * @param pulumi is asked for the state, and only if the arguments name resources
 */
export async function withCurrentUrns(args: readonly string[], pulumi: Pulumi): Promise<string[]> {
  const given = parseArguments(args);
  if (valuesOf(given, ...WITH_URN).length === 0) return [...args];
  const place = ["stack", "cwd"].flatMap((name) =>
    valuesOf(given, name).map((one) => `--${name}=${one}`),
  );
  // If the state cannot be read, the run itself says why.
  const state = (await exportStateWith(pulumi, ...place).catch(() => undefined))?.resources;
  const spell = (value: string): string[] => spellingsOf(value, state ?? []);

  const respell = ({ words, names, value }: Argument): readonly string[] => {
    const name = names.at(-1) ?? "";
    if (!WITH_URN.includes(name) || value === undefined) return words;
    const values = spell(value);
    if (values.length === 1 && values[0] === value) return words;
    const switches = names.length > 1 ? [words[0]?.slice(0, names.length) ?? ""] : [];
    return [...switches, ...values.map((one) => `--${name}=${one}`)];
  };
  const words = given.flatMap(respell);
  const targets = valuesOf(given, ...TARGETS);
  if (state === undefined || targets.length === 0 || !lacksFleet(state, targets)) return words;
  // Pulumi creates no parent that is not a target. All resources depend on this one, so Pulumi must not add dependents.
  const hasDependents = hasSwitch(given, "target-dependents");
  const more = hasDependents ? dependentsOf(targets.flatMap(spell), state).flatMap(spell) : [];
  const added = [ANY_FLEET, ...more].map((value) => `--target=${value}`);
  const kept = given.filter((one) => !hasSwitch([one], "target-dependents"));
  return [...kept.flatMap(respell), ...added];
}

/** Returns whether the run has to create the component, and the targets do not say so themselves. */
function lacksFleet(state: readonly StoredResource[], targets: readonly string[]): boolean {
  if (state.some(({ type }) => type === FLEET_TYPE)) return false;
  if (targets.some((one) => one.includes(`${FLEET_TYPE}::`))) return false;
  const isNew = state.every(({ type }) => type.startsWith("pulumi:"));
  return isNew || [...targets, ...state.map(({ urn }) => urn)].some(isFormer);
}
