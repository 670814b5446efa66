import { type ValueMap } from "../wire";

/** A resource in the state: the fields of the CLI's ResourceV3 that this engine uses. */
export interface ResourceState {
  urn: string;
  custom: boolean;
  /** An old copy after a create-first replacement, still to be deleted. */
  delete?: boolean;
  id?: string;
  type: string;
  inputs?: ValueMap;
  outputs?: ValueMap;
  parent?: string;
  protect?: boolean;
  /** Only read, not managed. */
  external?: boolean;
  dependencies?: string[];
  /** Why a resource that exists is not initialised. */
  initErrors?: string[];
  /** `<provider urn>::<provider id>`. */
  provider?: string;
  propertyDependencies?: Record<string, string[]>;
  /** Already deleted by a delete-first replacement, and not yet created again. */
  pendingReplacement?: boolean;
  additionalSecretOutputs?: string[];
  aliases?: string[];
  customTimeouts?: CustomTimeouts;
  importID?: string;
  retainOnDelete?: boolean;
  created?: string;
  modified?: string;
  sourcePosition?: string;
  stackTrace?: unknown[];
  ignoreChanges?: string[];
  hideDiff?: unknown[];
  replaceOnChanges?: string[];
  /** Names of the program's hooks. */
  resourceHooks?: Partial<Record<HookType, string[]>>;
}

export const HOOK_TYPES = ["BeforeCreate", "BeforeUpdate", "BeforeDelete"] as const;
export type HookType = (typeof HOOK_TYPES)[number];

/** Seconds per kind of call; zero or missing means the provider's own default. */
export interface CustomTimeouts {
  create?: number;
  update?: number;
  delete?: number;
}

export type OperationType = "creating" | "updating" | "deleting" | "reading";

/** A provider call that has started and is not known to have ended. */
export interface Operation {
  resource: ResourceState;
  type: OperationType;
}

export const STACK_TYPE = "pulumi:pulumi:Stack";
export const STACK_REFERENCE_TYPE = "pulumi:pulumi:StackReference";

/** URNs that this resource depends on: its parent, its provider, and the sources of its inputs. */
export function dependenciesOf(state: ResourceState): Set<string> {
  const urns = new Set(state.dependencies ?? []);
  for (const list of Object.values(state.propertyDependencies ?? {})) {
    for (const urn of list) urns.add(urn);
  }
  if (state.parent) urns.add(state.parent);
  if (state.provider) urns.add(providerUrn(state.provider));
  urns.delete(state.urn);
  return urns;
}

/** The URN in a provider reference `<urn>::<id>`. */
export function providerUrn(reference: string): string {
  return reference.slice(0, reference.lastIndexOf("::"));
}

export function providerId(reference: string): string {
  return reference.slice(reference.lastIndexOf("::") + 2);
}
