/** Learns from the engine what a preview plans for a fleet's resources at Cloudflare and Tailscale. */

import * as pulumi from "@pulumi/pulumi";
import { compareText } from "../../../shared/order";
import { isLeftOutBy } from "../../common/engineCommand";
import { pathInFleet, type StackResources } from "../../common/placement";
import { unknownValue } from "../../resources/sdk";
import { resolveInput } from "../../resources/source";
import { engineCommand } from "../../resources/stackRun";
import { type PlannedStep } from "../steps";

const CLOUD_TYPE = /^(cloudflare|tailscale):/;

/** Returns a hook's inputs as the engine's JSON has them. The SDK gives secrets as outputs, and unknown values as objects. */
function asJson(inputs: object = {}): PlannedStep["before"] {
  const plain = (value: unknown): unknown => {
    if (pulumi.Output.isInstance(value)) return pulumi.runtime.specialSigKey;
    if (value === unknownValue()) return pulumi.runtime.unknownValue;
    if (Array.isArray(value)) return value.map(plain);
    return typeof value === "object" && value !== null ? asJson(value) : value;
  };
  return Object.fromEntries(Object.entries(inputs).map(([key, value]) => [key, plain(value)]));
}

export class ResourceSteps {
  private readonly registered: pulumi.ResourceTransformationArgs[] = [];
  private readonly begun = new Map<string, PlannedStep>();
  private hooks: pulumi.ResourceHookBinding | undefined;

  constructor(private readonly fleetName: string) {}

  /** Adds the hooks with which the engine reports its steps. Only a preview has them, so no state records them. */
  readonly transformation: pulumi.ResourceTransformation = (given) => {
    const { type, props, opts } = given;
    if (!pulumi.runtime.isDryRun() || !CLOUD_TYPE.test(type)) return undefined;
    this.registered.push(given);
    if (pulumi.runtime.getEngine() === undefined) return undefined;
    this.hooks ??= { beforeCreate: [this.hook("create")], beforeUpdate: [this.hook("update")] };
    return { props, opts: { ...opts, hooks: this.hooks } };
  };

  /**
   * Returns the steps, also of resources that stay the same. Call it when all resources are registered.
   * @param state the fleet's resources before this run
   */
  async planned(state: StackResources): Promise<PlannedStep[]> {
    const stored = Object.keys(state).filter((urn) => CLOUD_TYPE.test(state[urn]?.type ?? ""));
    const storedPaths = new Set(stored.map(pathInFleet));
    const kept = new Set<string>();
    const steps: PlannedStep[] = [];
    for (const { resource, props, opts } of this.registered) {
      // The URN resolves when the engine has finished the resource's step.
      const urn = String((await resolveInput(resource.urn)).value);
      const aliases = (opts.aliases ?? []).filter((alias) => typeof alias === "string");
      const paths = [urn, ...aliases].map(pathInFleet);
      for (const path of paths) kept.add(path);
      const step = this.begun.get(urn);
      const after = asJson(props);
      if (!paths.some((path) => storedPaths.has(path)))
        steps.push({ op: "import" in opts ? "import" : "create", urn, after });
      else if (step?.op === "create") steps.push({ op: "replace", urn, before: after, after });
      else steps.push(step ?? { op: "same", urn, after });
    }
    const deleted = stored.filter((urn) => !kept.has(pathInFleet(urn)));
    const { selection } = engineCommand();
    return [...deleted.map((urn) => ({ op: "delete", urn, before: state[urn]?.outputs })), ...steps]
      .filter(({ urn }) => isLeftOutBy(selection, urn) !== true)
      .sort((one, other) => compareText(one.urn, other.urn));
  }

  private hook(op: "create" | "update"): pulumi.ResourceHook {
    const record = ({ urn, oldInputs, newInputs }: pulumi.ResourceHookArgs): void =>
      void this.begun.set(urn, { op, urn, before: asJson(oldInputs), after: asJson(newInputs) });
    return new pulumi.ResourceHook(`p2p-plan-${this.fleetName}-${op}`, record, { onDryRun: true });
  }
}
