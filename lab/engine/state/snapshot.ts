import { equalValues, type ValueMap } from "../wire";
import { type Deployment } from "./checkpoint";
import {
  dependenciesOf,
  providerId,
  providerUrn,
  type Operation,
  type OperationType,
  type ResourceState,
} from "./resource";

/**
 * The state during a run: the old resources, those that this run has handled, and the pending provider calls. It
 * decides when to write; `persist` writes, except in a preview.
 *
 * Handled resources come first, in dependency order. The others follow in their old order.
 */
export class Snapshot {
  /** Every resource at the start by URN, without copies that wait for deletion. */
  readonly olds = new Map<string, ResourceState>();
  private readonly base: ResourceState[];
  private readonly gone = new Set<ResourceState>();
  private readonly settled: ResourceState[] = [];
  private readonly operations: Set<Operation>;

  constructor(
    deployment: Deployment,
    private readonly persist: (snapshot: Snapshot) => Promise<void>,
  ) {
    this.base = [...deployment.resources];
    this.operations = new Set(deployment.pendingOperations);
    for (const state of this.base) if (!state.delete) this.olds.set(state.urn, state);
  }

  /** All resources of the stack at this moment. */
  resources(): ResourceState[] {
    return [...this.settled, ...this.base].filter((state) => !this.gone.has(state));
  }

  pendingOperations(): Operation[] {
    return [...this.operations];
  }

  /** Old resources that this run has neither handled nor deleted. */
  leftovers(): ResourceState[] {
    return this.base.filter((state) => !this.gone.has(state));
  }

  /** Records a provider call before it starts. */
  async begin(type: OperationType, resource: ResourceState): Promise<Operation> {
    const operation: Operation = { type, resource };
    this.operations.add(operation);
    await this.persist(this);
    return operation;
  }

  /** Ends an operation and applies its result in the same write. */
  async end(operation: Operation | undefined, change: () => void): Promise<void> {
    if (operation) this.operations.delete(operation);
    change();
    await this.persist(this);
  }

  /** Operations that an earlier run left pending for this URN. */
  openOperations(urn: string, type: OperationType): Operation[] {
    return [...this.operations].filter(
      (operation) => operation.resource.urn === urn && operation.type === type,
    );
  }

  /** Replaces `old` with `next`. */
  replace(old: ResourceState | undefined, next: ResourceState): void {
    if (old) this.gone.add(old);
    this.settled.push(next);
    if (old && old.urn !== next.urn) this.rename(old.urn, next.urn);
  }

  /** Adds a resource that an interrupted run created and did not record. */
  adopt(state: ResourceState): void {
    this.base.push(state);
    if (!state.delete) this.olds.set(state.urn, state);
  }

  /** Renames the URN in what the remaining old resources refer to. */
  private rename(from: string, to: string): void {
    for (const state of this.leftovers()) {
      if (dependenciesOf(state).has(from)) this.change(state, renamed(state, from, to));
    }
  }

  remove(state: ResourceState): void {
    this.gone.add(state);
  }

  /** Keeps the old copy after a create-first replacement, until it is deleted. */
  keepForDeletion(state: ResourceState): ResourceState {
    return this.change(state, { delete: true });
  }

  /** Replaces a resource in its position. States are never mutated, because their JSON is cached by identity. */
  change(state: ResourceState, fields: Partial<ResourceState>): ResourceState {
    const next = { ...state, ...fields };
    for (const list of [this.settled, this.base]) {
      const index = list.indexOf(state);
      if (index >= 0) list[index] = next;
    }
    if (this.olds.get(state.urn) === state) this.olds.set(state.urn, next);
    return next;
  }

  /** Moves an unchanged resource to the handled ones. Writes only if its record differs. */
  async same(old: ResourceState, next: ResourceState): Promise<void> {
    this.replace(old, next);
    if (mustWrite(old, next)) await this.persist(this);
  }

  async setOutputs(state: ResourceState, outputs: ValueMap): Promise<ResourceState> {
    if (equalValues(state.outputs ?? {}, outputs)) return state;
    const next = this.change(state, { outputs });
    await this.persist(this);
    return next;
  }
}

function renamed(state: ResourceState, from: string, to: string): Partial<ResourceState> {
  const swap = (urn: string): string => (urn === from ? to : urn);
  const lists = Object.entries(state.propertyDependencies ?? {});
  return {
    parent: state.parent && swap(state.parent),
    dependencies: state.dependencies?.map(swap),
    propertyDependencies: Object.fromEntries(lists.map(([key, urns]) => [key, urns.map(swap)])),
    provider:
      state.provider && providerUrn(state.provider) === from
        ? `${to}::${providerId(state.provider)}`
        : state.provider,
  };
}

/** Whether the record of an unchanged resource has to be written (the CLI's rule). */
export function mustWrite(old: ResourceState, next: ResourceState): boolean {
  return (
    old.urn !== next.urn ||
    old.type !== next.type ||
    old.custom !== next.custom ||
    (old.retainOnDelete ?? false) !== (next.retainOnDelete ?? false) ||
    (old.protect ?? false) !== (next.protect ?? false) ||
    (old.provider ?? "") !== (next.provider ?? "") ||
    (old.parent ?? "") !== (next.parent ?? "") ||
    JSON.stringify(old.customTimeouts ?? {}) !== JSON.stringify(next.customTimeouts ?? {}) ||
    JSON.stringify(old.resourceHooks ?? {}) !== JSON.stringify(next.resourceHooks ?? {}) ||
    !sameSet(old.dependencies, next.dependencies) ||
    !equalValues(old.inputs ?? {}, next.inputs ?? {}) ||
    !equalValues(old.outputs ?? {}, next.outputs ?? {})
  );
}

function sameSet(a: string[] = [], b: string[] = []): boolean {
  return a.length === b.length && a.toSorted().join("\n") === b.toSorted().join("\n");
}
