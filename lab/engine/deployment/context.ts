import { type LimitFunction } from "p-limit";
import { type Provider } from "../host/provider";
import { type Registry } from "../host/registry";
import { BUILT_IN_PACKAGE, providerPackage, urnType } from "../plan/urn";
import { providerUrn, type ResourceState } from "../state/resource";
import { type Snapshot } from "../state/snapshot";
import { type ValueMap } from "../wire";
import { type Events } from "./events";
import { type Hooks } from "./hooks";
import { type Outcome } from "./outcome";

/** Shared by the parts of one run. */
export interface Context {
  readonly project: string;
  readonly stack: string;
  readonly isPreview: boolean;
  readonly continueOnError: boolean;
  /** Configuration values by `namespace:key`. */
  readonly config: Readonly<Record<string, string>>;
  readonly secretConfigKeys: readonly string[];
  /** The stack's outputs when the run began. */
  readonly stackOutputs: ValueMap;
  readonly snapshot: Snapshot;
  readonly registry: Registry;
  readonly limiter: LimitFunction;
  readonly hooks: Hooks;
  readonly events: Events;
  readonly outcome: Outcome;
}

/** The provider of a recorded resource. Started from the state's record if the program has not registered it. */
export function providerOf(context: Context, state: ResourceState): Promise<Provider> {
  return context.registry.ensure(state.provider ?? "", context.snapshot.resources());
}

/** True when the engine itself is the resource's provider. */
export function isBuiltIn(state: ResourceState): boolean {
  if (!state.provider) return false;
  return providerPackage(urnType(providerUrn(state.provider))) === BUILT_IN_PACKAGE;
}
