import { Unsupported } from "../errors";
import { isProviderType } from "../plan/urn";
import { type ResourceState } from "../state/resource";
import { markOutputs } from "../wire/secrecy";
import { type Context } from "./context";
import { type StepEvent } from "./events";
import { type Goal, newState } from "./goal";
import { StepFailed } from "./steps";

/** Whether the resource still has to be imported: it has not been under this ID. */
export function isToImport(importId: string, old: ResourceState | undefined): boolean {
  return old === undefined || (old.id !== importId && old.importID !== importId);
}

/** Imports existing resources whose ID the program gives. */
export class Imports {
  constructor(private readonly context: Context) {}

  /**
   * Reads the resource and records it unchanged. Differences from the program's inputs are then an ordinary update.
   * @throws StepFailed, with nothing recorded, if it does not exist
   */
  async take(
    goal: Goal,
    next: ResourceState,
    old: ResourceState | undefined,
  ): Promise<ResourceState> {
    const { context } = this;
    if (isProviderType(next.type)) throw new Unsupported(`importing a provider (${goal.name})`);
    if (old !== undefined) {
      throw new Unsupported(`the option import for a resource that has another id (${goal.name})`);
    }
    // A preview shows the program's inputs.
    const step: StepEvent = {
      op: "import",
      urn: next.urn,
      provider: next.provider,
      next: { ...next },
    };
    context.events.stepStarted(step);
    try {
      const state = await this.read(goal, next);
      await context.snapshot.end(undefined, () => context.snapshot.replace(undefined, state));
      context.events.stepEnded(step, "done", state);
      return state;
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      context.events.stepEnded(step, "failed");
      context.outcome.fail({ urn: next.urn, message });
      throw new StepFailed(message);
    }
  }

  /** Records an imported resource with the program's inputs where they change nothing. */
  async settle(imported: ResourceState, next: ResourceState): Promise<ResourceState> {
    const { id, outputs, created, modified } = imported;
    const state = { ...next, aliases: undefined, id, outputs, created, modified };
    await this.context.snapshot.same(imported, state);
    return state;
  }

  private async read(goal: Goal, next: ResourceState): Promise<ResourceState> {
    const { context } = this;
    const id = goal.importId ?? "";
    const provider = context.registry.get(next.provider ?? "");
    const subject = { urn: next.urn, id, inputs: {}, outputs: {}, timeout: 0 };
    const found = await context.limiter(() => provider.read(subject));
    if (found === undefined) throw new Error(`resource '${id}' does not exist`);
    if (found.inputs === undefined) {
      throw new Error("provider does not support importing resources");
    }
    const now = new Date().toISOString();
    const secrets = next.additionalSecretOutputs ?? [];
    return {
      ...newState(next.urn, goal),
      provider: next.provider,
      id: found.id,
      inputs: found.inputs,
      outputs: markOutputs(found.outputs, found.inputs, secrets),
      created: now,
      modified: now,
    };
  }
}
