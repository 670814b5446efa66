/**
 * Gives Pulumi's mocks a state and the lab's providers, all in this process. Like the engine, it imports, creates,
 * updates and replaces what a run registers, and deletes the rest only after a run that has not failed.
 */

import * as pulumi from "@pulumi/pulumi";
import {
  type RegisterResourceOutputsRequest,
  type RegisterResourceRequest,
  RegisterResourceResponse,
} from "@pulumi/pulumi/proto/resource_pb";
import { ignoreChanges } from "../../../lab/engine/plan/ignoreChanges";
import { makeUrn, packageOf } from "../../../lab/engine/plan/urn";
import { fromStruct, toStruct, unwrapSecrets, type ValueMap } from "../../../lab/engine/wire";
import { cloudflare } from "../../../lab/providers/cloudflare/provider";
import { type ProviderSpec } from "../../../lab/providers/kit";
import { diffInputs } from "../../../lab/providers/kit/diff";
import { tailscale } from "../../../lab/providers/tailscale/provider";

export interface Resource {
  readonly urn: string;
  readonly type: string;
  readonly name: string;
  readonly id?: string;
  readonly inputs: ValueMap;
  readonly outputs: ValueMap;
  readonly retainOnDelete?: boolean;
}

export type State = Map<string, Resource>;

const PROJECT = "p2p-fleet";
const STACK = "pulumi:pulumi:Stack";
const PROVIDERS = { cloudflare, tailscale } as Record<string, ProviderSpec<unknown>>;

export const stackOutputsIn = (state: State): ValueMap =>
  [...state.values()].find(({ type }) => type === STACK)?.outputs ?? {};

type Done = (error: null, response: object) => void;

interface EngineArgs {
  readonly stack: string;
  readonly config: Readonly<Record<string, string>>;
  readonly stateOf: (stack: string) => State;
  /** A preview calls no provider. @default false */
  readonly isPreview?: boolean;
  /** Once this returns true, resources still get an answer, so that the program ends, but nothing changes. */
  readonly hasEnded: () => boolean;
  /** Is called with a provider's error, which ends a real run. */
  readonly onFailure: (message: string) => void;
}

export class EngineRun {
  /** The state as the engine would have saved it after its latest step. */
  readonly state: State;
  readonly registered: Resource[] = [];
  private readonly replaced: Resource[] = [];

  constructor(private readonly args: EngineArgs) {
    this.state = new Map(args.stateOf(args.stack));
  }

  /** Makes this the engine of the SDK. */
  async connect(): Promise<void> {
    const { stack, stateOf, isPreview = false } = this.args;
    const before = [...this.state].map(([urn, { type, outputs }]) => [urn, { type, outputs }]);
    const mocks: pulumi.runtime.Mocks = {
      // Only references to stacks arrive here.
      newResource: ({ name }) => ({
        id: name,
        state: { name, outputs: stackOutputsIn(stateOf(name.replace(/.*\//, ""))) },
      }),
      call: () => ({ outputs: Object.fromEntries(before) }),
    };
    await pulumi.runtime.setMocks(mocks, PROJECT, stack, isPreview, "organization");
    Object.assign(pulumi.runtime.getMonitor() ?? {}, {
      registerResource: (request: RegisterResourceRequest, done: Done) =>
        this.register(request).then(({ urn, id = "", outputs }) =>
          done(
            null,
            new RegisterResourceResponse().setUrn(urn).setId(id).setObject(toStruct(outputs)),
          ),
        ),
      registerResourceOutputs: (request: RegisterResourceOutputsRequest, done: Done) => {
        const resource = this.state.get(request.getUrn());
        if (resource) this.save({ ...resource, outputs: plain(request.getOutputs()) });
        done(null, {});
      },
    });
  }

  saveOutputs(outputs: ValueMap): void {
    const { stack } = this.args;
    const urn = makeUrn(stack, PROJECT, undefined, STACK, stack);
    this.save({ urn, type: STACK, name: stack, inputs: {}, outputs });
  }

  /** Deletes what the run has replaced or not registered, dependents first. */
  async deleteLeftovers(): Promise<void> {
    const unwanted = [...this.state.values()].filter(
      ({ urn, type }) => type !== STACK && !this.registered.some((one) => one.urn === urn),
    );
    for (const resource of [...this.replaced, ...unwanted].reverse()) {
      const { urn, id = "", outputs: olds, retainOnDelete } = resource;
      const { spec, context } = await this.providerOf(resource);
      if (!retainOnDelete) await spec?.delete?.({ id, olds, context }).catch(this.fail(resource));
      if (this.args.hasEnded()) return;
      if (unwanted.includes(resource)) this.state.delete(urn);
    }
  }

  private async register(request: RegisterResourceRequest): Promise<Resource> {
    const [type, name] = [request.getType(), request.getName()];
    const urn = makeUrn(this.args.stack, PROJECT, request.getParent(), type, name);
    const urns = [urn, ...request.getAliasesList().map((alias) => alias.getUrn())];
    const old = urns.map((one) => this.state.get(one)).find(Boolean);
    const ignored = request.getIgnorechangesList();
    const { inputs } = ignoreChanges(plain(request.getObject()), old?.inputs, ignored);
    const retainOnDelete = request.getRetainondelete();
    const outputs = request.getCustom() ? { ...inputs, stdout: "" } : (old?.outputs ?? {});
    const goal = { urn, type, name, inputs, outputs, retainOnDelete };
    if (this.registered.some((one) => one.urn === urn))
      this.args.onFailure(`${urn} is registered twice`);
    this.registered.push(goal);
    if (!request.getCustom()) return { ...this.save(goal, old), outputs: {} };
    if (this.args.isPreview) return old ?? goal;
    const made = await this.apply(goal, old, request.getImportid()).catch(this.fail(goal));
    return this.save({ ...goal, id: `${name}-id`, ...made }, old);
  }

  private async apply(goal: Resource, old: Resource | undefined, importId: string) {
    const { spec, context } = await this.providerOf(goal);
    const { inputs } = goal;
    if (!spec) return undefined;
    if (importId !== "") {
      const found = await spec.read?.({ id: importId, olds: {}, oldInputs: {}, context });
      if (!found) throw new Error(`${importId} does not exist`);
      // What differs from the program is then an update.
      old = { ...goal, ...found };
    }
    if (!old) return spec.create({ inputs, context });
    const subject = { id: old.id ?? "", olds: old.outputs, oldInputs: old.inputs, context };
    const { changes } =
      (await spec.diff?.({ ...subject, news: inputs })) ??
      diffInputs(old.inputs, inputs, spec.replaceOnChanges);
    const kinds = Object.values(changes);
    if (kinds.length === 0) return { id: old.id, outputs: old.outputs };
    if (spec.update && !kinds.some((kind) => kind.endsWith("replace")))
      return { id: old.id, outputs: await spec.update({ ...subject, inputs }) };
    this.replaced.push(old);
    return spec.create({ inputs, context });
  }

  private async providerOf({ urn, type, name }: Resource) {
    const provider = this.args.hasEnded() ? undefined : PROVIDERS[packageOf(type)];
    const settings = Object.entries(this.args.config).flatMap(([key, text]) =>
      packageOf(key) === provider?.name ? [[key.replace(/.*:/, ""), text] as const] : [],
    );
    const config = await provider?.configure?.(Object.fromEntries(settings));
    const log = Object.assign(() => {}, { status() {} });
    const context = { urn, name, config, signal: new AbortController().signal, log };
    return { spec: provider?.resources[type], context };
  }

  private save(resource: Resource, old?: Resource): Resource {
    if (this.args.hasEnded()) return resource;
    if (old) this.state.delete(old.urn);
    this.state.set(resource.urn, resource);
    return resource;
  }

  private fail({ name }: Resource): (error: Error) => undefined {
    return (error) => void this.args.onFailure(`${name}: ${error.message}`);
  }
}

const plain = (struct: Parameters<typeof fromStruct>[0]) =>
  unwrapSecrets(fromStruct(struct)) as ValueMap;
