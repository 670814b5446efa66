import { credentials } from "@grpc/grpc-js";
import { CallbacksClient } from "@pulumi/pulumi/proto/callback_grpc_pb";
import { CallbackInvokeRequest } from "@pulumi/pulumi/proto/callback_pb";
import * as proto from "@pulumi/pulumi/proto/resource_pb";
import { EngineError, messageOf } from "../errors";
import { GRPC_OPTIONS } from "../host/plugin";
import { urnName } from "../plan/urn";
import { type HookType, type ResourceState } from "../state/resource";
import { toStruct } from "../wire";
import { type Events } from "./events";

/** The program's resource hooks: functions that it serves, and that run as part of a step. */
export class Hooks {
  private readonly hooks = new Map<string, proto.RegisterResourceHookRequest>();
  private readonly clients = new Map<string, CallbacksClient>();

  constructor(
    private readonly events: Events,
    private readonly isPreview: boolean,
  ) {}

  /** @throws EngineError if the name is empty or taken */
  register(hook: proto.RegisterResourceHookRequest): void {
    const name = hook.getName();
    if (name === "") throw new EngineError("resource hook name cannot be empty");
    if (this.hooks.has(name)) {
      throw new EngineError(`resource hook already registered for name "${name}"`);
    }
    this.hooks.set(name, hook);
  }

  /**
   * Runs a resource's hooks in order, before it is created (only `next`), updated (both) or deleted (only `old`).
   * @throws Error if one fails that does not ignore errors
   */
  async runBefore(next: ResourceState | undefined, old: ResourceState | undefined): Promise<void> {
    const type: HookType = !next ? "BeforeDelete" : old ? "BeforeUpdate" : "BeforeCreate";
    const subject = (next ?? old) as ResourceState;
    for (const name of subject.resourceHooks?.[type] ?? []) {
      const hook = this.hooks.get(name);
      if (!hook) throw new Error(`hook "${name}" was not registered`);
      if (this.isPreview && !hook.getOnDryRun()) continue;
      const error = await this.call(hook, hookRequest(subject, next, old)).catch(messageOf);
      if (error === "") continue;
      const message = `hook "${name}" failed: ${error}`;
      if (!hook.getIgnoreErrors()) throw new Error(`before ${message}`);
      this.events.diagnostic({
        severity: "warning",
        urn: subject.urn,
        message: `${type} ${message}`,
      });
    }
  }

  close(): void {
    for (const client of this.clients.values()) client.close();
  }

  /** @returns the hook's error, or an empty text */
  private call(
    hook: proto.RegisterResourceHookRequest,
    argument: proto.ResourceHookRequest,
  ): Promise<string> {
    const target = hook.getCallback()?.getTarget() ?? "";
    const client =
      this.clients.get(target) ??
      new CallbacksClient(target, credentials.createInsecure(), GRPC_OPTIONS);
    this.clients.set(target, client);
    const request = new CallbackInvokeRequest()
      .setToken(hook.getCallback()?.getToken() ?? "")
      .setRequest(argument.serializeBinary());
    return new Promise((resolve, reject) => {
      client.invoke(request, (error, response) => {
        if (error) return reject(error);
        const answer = proto.ResourceHookResponse.deserializeBinary(response.getResponse_asU8());
        resolve(answer.getError());
      });
    });
  }
}

function hookRequest(
  { urn, type }: ResourceState,
  next: ResourceState | undefined,
  old: ResourceState | undefined,
): proto.ResourceHookRequest {
  return new proto.ResourceHookRequest()
    .setUrn(urn)
    .setId(old?.id ?? "")
    .setName(urnName(urn))
    .setType(type)
    .setNewInputs(next && toStruct(next.inputs ?? {}))
    .setOldInputs(old && toStruct(old.inputs ?? {}))
    .setOldOutputs(old && toStruct(old.outputs ?? {}));
}
