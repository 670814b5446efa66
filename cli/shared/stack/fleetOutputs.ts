/** Reads a fleet's outputs, whether or not the team's program exports them. */

import { isDeepStrictEqual } from "node:util";
import {
  FLEET_TYPE,
  nameInUrn,
  type Outputs,
  publicOutputs,
  recordIn,
} from "../../../components/fleet/common/record";
import { readState } from "../../../components/fleet/state/read";
import { UsageError } from "../terminal/usageError";
import { runPulumi } from "./pulumi";
import { exportState, type StackState } from "./state";

/** Messages give this advice for outputs that the state has only if the program exports them. */
export const EXPORT_ADVICE = "a program with new Fleet has to export fleet.outputs for this";

/**
 * Returns the outputs of each fleet's last run by its name, without the secret ones.
 * @param pick chooses among a record's outputs
 * @throws UsageError if a fleet's record cannot be read
 */
export function recordedOutputs(
  { resources }: StackState,
  pick: (all: Outputs) => Outputs = publicOutputs,
): Map<string, Outputs> {
  try {
    return new Map(
      resources.flatMap(({ urn, type, outputs }) => {
        const record = type === FLEET_TYPE ? recordIn(nameInUrn(urn), outputs) : undefined;
        return record ? [[nameInUrn(urn), pick(record.outputs)]] : [];
      }),
    );
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/**
 * Returns the outputs of the fleet that `P2P_FLEET` names, or of the only one.
 * @returns undefined if no fleet has finished a run
 * @throws UsageError if it is not clear which fleet is meant
 */
export function chooseFleet(state: StackState, env = process.env): Outputs | undefined {
  const [fleets, wanted] = [recordedOutputs(state), env["P2P_FLEET"]];
  const names = [...fleets.keys()];
  if (!wanted && names.length <= 1) return fleets.get(names[0] ?? "");
  const chosen = fleets.get(wanted ?? "");
  if (chosen) return chosen;
  throw new UsageError(
    wanted ? `the stack has no fleet ${wanted}` : "the stack has several fleets",
    names.length > 0 ? `set P2P_FLEET to one of ${names.join(", ")}` : "unset P2P_FLEET",
  );
}

/**
 * Returns the stack's outputs if they are a fleet's, or else those that the fleet has recorded in the state.
 * @throws UsageError
 */
export function readFleetOutputs(stack: string | undefined, showSecrets = false): unknown {
  const words = ["stack", "output", "--json", ...(showSecrets ? ["--show-secrets"] : [])];
  const text = runPulumi(words, stack, "no stack outputs");
  const exported = Object(parseOutputs(text)) as Outputs;
  const wanted = process.env["P2P_FLEET"];
  if (!wanted && "p2pDiscovery" in exported && "nodeConf" in exported) return exported;
  const recorded = chooseFleet(exportState(stack));
  // Secrets at the top level may be another fleet's.
  const isSame = !wanted || isDeepStrictEqual(recorded?.["nodeConf"], exported["nodeConf"]);
  return isSame ? { ...exported, ...recorded } : recorded;
}

export function parseOutputs(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError("the stack's outputs are not JSON");
  }
}

/** Returns the names that the stack's hosts may record, such as its former ones. It returns none if the state cannot be read. */
export function storedStackNames(stack: string): string[] {
  try {
    const fleets = [...recordedOutputs(exportState(stack), (all) => all).values()];
    return fleets.flatMap((outputs) => readState(outputs, "stackNames").stackNames ?? []);
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}
