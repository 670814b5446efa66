import { messageOf } from "../errors";
import { type Created, type Provider } from "../host/provider";
import { type Operation, type ResourceState } from "../state/resource";
import { markOutputs } from "../wire/secrecy";
import { providerOf, type Context } from "./context";
import { subjectOf } from "./steps";

/**
 * Reconciles the operations that an interrupted run left pending, with the provider's Read. A pending creation is
 * looked up with an empty ID, by URN and inputs. A provider that cannot find it that way answers without an ID, and the
 * resource is created again.
 */
export class PendingOperations {
  constructor(private readonly context: Context) {}

  /**
   * Before a create or update: the resource that an interrupted creation made, if any. If that creation was a
   * replacement, `old` is the replaced resource, and is marked as a finished replacement would have marked it.
   */
  async findCreated(
    urn: string,
    provider: Provider,
    old: ResourceState | undefined,
  ): Promise<ResourceState | undefined> {
    const { snapshot, isPreview, events } = this.context;
    const operations = snapshot.openOperations(urn, "creating");
    const last = operations[operations.length - 1];
    if (!last || isPreview) return undefined;
    const found = await this.lookUp(provider, last);
    const adopted = found && found.id !== old?.id ? adopt(last.resource, found) : undefined;
    for (const operation of operations) {
      await snapshot.end(operation, () => {
        if (operation !== last || !adopted) return;
        if (old?.pendingReplacement) snapshot.remove(old);
        else if (old) snapshot.keepForDeletion(old);
        snapshot.adopt(adopted);
      });
    }
    const what = adopted
      ? `it exists as ${adopted.id}, and is kept`
      : "it does not exist, and is created again";
    const message = `an interrupted run was creating this resource; ${what}`;
    events.diagnostic({ severity: "warning", urn, message });
    return adopted;
  }

  /** Before a recorded resource is used or deleted: false if an interrupted deletion has already removed it. */
  async stillExists(old: ResourceState): Promise<boolean> {
    const { snapshot, isPreview, events } = this.context;
    const deletions = snapshot.openOperations(old.urn, "deleting");
    const deletion = deletions.find((operation) => operation.resource.id === old.id);
    if (!deletion || isPreview) return true;
    const found = await this.lookUp(await providerOf(this.context, old), deletion, true);
    await snapshot.end(deletion, () => {
      if (!found) snapshot.remove(old);
    });
    if (found) return true;
    const message = "an interrupted run was deleting this resource; it is gone";
    events.diagnostic({ severity: "warning", urn: old.urn, message });
    return false;
  }

  /** Drops the pending operations of a resource that is up to date. */
  async settled(urn: string): Promise<void> {
    const { snapshot, isPreview } = this.context;
    if (isPreview) return;
    const open = [
      ...snapshot.openOperations(urn, "creating"),
      ...snapshot.openOperations(urn, "updating"),
    ];
    for (const operation of open) await snapshot.end(operation, () => undefined);
  }

  /**
   * At the end of a successful run: a resource that an interrupted run created and the program no longer registers is
   * recorded, so that it gets deleted. Other pending operations are dropped.
   */
  async settleRest(): Promise<void> {
    const { snapshot, events, isPreview } = this.context;
    if (isPreview) return;
    for (const operation of snapshot.pendingOperations()) {
      const { resource, type } = operation;
      let orphan: ResourceState | undefined;
      if (type === "creating") {
        const found = await this.lookUp(await providerOf(this.context, resource), operation);
        orphan = found && { ...adopt(resource, found), delete: true };
        const what = orphan
          ? `it exists as ${orphan.id}, and is deleted`
          : "its provider does not have it";
        const message = `an interrupted run was creating this resource, which is no longer wanted; ${what}`;
        events.diagnostic({ severity: "warning", urn: resource.urn, message });
      }
      await snapshot.end(operation, () => orphan && snapshot.adopt(orphan));
    }
  }

  private async lookUp(
    provider: Provider,
    operation: Operation,
    keepOnError = false,
  ): Promise<Created | undefined> {
    const { resource } = operation;
    try {
      return await this.context.limiter(() => provider.read(subjectOf(resource)));
    } catch (error) {
      const message = `an interrupted run did not finish this resource, and its provider cannot look it up: ${messageOf(error)}`;
      this.context.events.diagnostic({ severity: "warning", urn: resource.urn, message });
      return keepOnError ? { id: resource.id ?? "", outputs: resource.outputs ?? {} } : undefined;
    }
  }
}

function adopt(resource: ResourceState, found: Created): ResourceState {
  const outputs = markOutputs(
    found.outputs,
    resource.inputs ?? {},
    resource.additionalSecretOutputs ?? [],
  );
  return { ...resource, id: found.id, outputs };
}
