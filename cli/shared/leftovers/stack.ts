/** Reads a stack from Pulumi: its settings with secrets, and the resources in its state. */

import { type Outputs, whyStackTooNew } from "../../../components/fleet/common/record";
import { plainOutputs } from "../../../components/fleet/state/outputs";
import { readStackConfig, type StackConfig } from "../stack/config";
import { recordedOutputs } from "../stack/fleetOutputs";
import { exportState, type StackState } from "../stack/state";

export interface StackKnowledge {
  readonly config: StackConfig;
  /** IDs of all resources. */
  readonly managed: ReadonlySet<string>;
  /** Hosts of the last run, and former ones. */
  readonly names: readonly string[];
  /** The outputs of the last finished run; undefined if there was none, or if the stack has several fleets. */
  readonly outputs?: Outputs;
  /** A run was interrupted or is in progress, so its objects may not be in the state. */
  readonly isInterrupted: boolean;
  /** Is set if the stack has a newer format, whose objects this version may take for orphans. */
  readonly whyTooNew?: string;
}

/**
 * Reads the stack's settings and state.
 * @throws UsageError with Pulumi's message, for example about a missing passphrase
 */
export function readStack(stack: string | undefined): StackKnowledge {
  const config = readStackConfig(stack, true);
  const state = exportState(stack);
  const [outputs, second] = recordedOutputs(state).values();
  return { config, ...stateOf(state), ...(!second && { outputs }) };
}

export function stateOf(state: StackState): Omit<StackKnowledge, "config" | "outputs"> {
  const { resources, pending } = state;
  const ofStack = resources.find(({ type }) => type === "pulumi:pulumi:Stack")?.outputs ?? {};
  return {
    managed: new Set(resources.flatMap(({ id }) => id ?? [])),
    names: [...new Set([ofStack, ...recordedOutputs(state).values()].flatMap(namesIn))],
    isInterrupted: pending.length > 0,
    whyTooNew: whyStackTooNew(resources),
  };
}

function namesIn(outputs: Readonly<Record<string, unknown>>): string[] {
  const left = plainOutputs.shape.leftNumbers.safeParse(outputs["leftNumbers"]).data ?? [];
  return [...Object.keys(outputs["hosts"] ?? {}), ...left.map(({ node }) => node)];
}
