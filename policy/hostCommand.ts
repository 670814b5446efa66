/** Reads a host's resources from their inputs. */

import { type PolicyResource, type ResourceValidationArgs } from "@pulumi/policy";
import { type ActivateSpec, type PrepareSpec } from "../components/host/spec";

export type ResourceProperties = ResourceValidationArgs["props"];

export const REMOTE_COMMAND = "command:remote:Command";
const LOCAL_COMMAND = "command:local:Command";

export const isCommand = ({ type }: { readonly type: string }): boolean =>
  type === REMOTE_COMMAND || type === LOCAL_COMMAND;

/** The scripts of a command. The fleet's own have one only with `p2p:commandRunner: plugin`. */
export function textsOf(props: ResourceProperties): readonly string[] {
  return ["create", "update", "delete"].flatMap((name) => {
    const text: unknown = props[name];
    return typeof text === "string" ? [text] : [];
  });
}

/** Returns whether a resource is one of the fleet's commands. The URN tells, because it contains the parent's type. */
const isOurs = (type: string, urn: string): boolean =>
  type === REMOTE_COMMAND && urn.includes("p2p:components:P2pHost$");

/** Returns whether a command connects to its host in this update. Ours connect only if they have drift to correct. */
export function connects({
  type,
  urn,
  props,
}: Pick<PolicyResource, "type" | "urn" | "props">): boolean {
  if (!isOurs(type, urn)) return type === REMOTE_COMMAND && textsOf(props).length > 0;
  // The input of a join may be unknown in a preview; its host's other commands have the same connection.
  if (urn.endsWith("-join")) return false;
  return "drift" in (JSON.parse(String(props["stdin"])) as object);
}

interface Specs {
  readonly prepare: PrepareSpec;
  readonly activate: ActivateSpec;
}

export interface FleetCommand<Phase extends keyof Specs> {
  readonly host: string;
  readonly urn: string;
  /** The host's desired state, with the differences that the run has found on it. */
  readonly spec: Specs[Phase] & { readonly drift?: Readonly<Record<string, object>> };
  /** Whether it runs in this update; others have no work, or are postponed. */
  readonly hasWork: boolean;
}

/** The commands of one phase for every host, from all resources of a stack. */
export function fleetCommands<Phase extends keyof Specs>(
  resources: readonly Pick<PolicyResource, "type" | "name" | "urn" | "props" | "opts">[],
  phase: Phase,
): FleetCommand<Phase>[] {
  return resources.flatMap(({ type, name, urn, props, opts }) => {
    if (!isOurs(type, urn) || !name.endsWith(`-${phase}`)) return [];
    const spec = JSON.parse(String(props["stdin"])) as Specs[Phase];
    const hasWork = "drift" in spec && !opts.ignoreChanges.includes("*");
    return [{ host: spec.node, urn, spec, hasWork }];
  });
}
