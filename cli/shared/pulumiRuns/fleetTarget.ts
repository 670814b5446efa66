/** Lets `--target` work in a stack's first run. Pulumi creates no parent that is not a target, such as the component. */

import {
  hasSwitch,
  parseArguments,
  valuesOf,
} from "../../../components/fleet/common/pulumiArguments";
import { FLEET_TYPE } from "../../../components/fleet/common/record";
import { exportStateWith, type Pulumi } from "../stack/state";

/** Matches the component under any name and parent. It is a pattern, because Pulumi demands that a full URN exists. */
const ANY_FLEET = `**${FLEET_TYPE}::*`;

/**
 * Adds the component to the targets of a stack that has no resources yet.
 * @param args of `pulumi up` or `pulumi preview`
 * @param pulumi is asked for the state, and only if the arguments have targets
 */
export async function withFleetTarget(args: readonly string[], pulumi: Pulumi): Promise<string[]> {
  const given = parseArguments(args);
  const targets = valuesOf(given, "target", "target-replace");
  if (targets.length === 0 || targets.some((one) => one.includes(`${FLEET_TYPE}::`)))
    return [...args];
  const place = ["stack", "cwd"].flatMap((name) =>
    valuesOf(given, name).map((one) => `--${name}=${one}`),
  );
  // If the state cannot be read, the run itself says why.
  const state = (await exportStateWith(pulumi, ...place).catch(() => undefined))?.resources;
  if (!state?.every(({ type }) => type.startsWith("pulumi:"))) return [...args];
  // All resources depend on the component, so Pulumi must not add dependents.
  const kept = given.filter((one) => !hasSwitch([one], "target-dependents"));
  return [...kept.flatMap(({ words }) => words), `--target=${ANY_FLEET}`];
}
