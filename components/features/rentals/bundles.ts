/** The bundle for a provider's machines, made from the goals of a placeholder host. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type GoalOptions, presentGoal } from "../../fleet/run/goals";
import { NODES } from "../../host/forwarderNames";
import { FOREIGN_TAILSCALED, type Machine } from "../../host/machine";
import { type SecretFile } from "../../host/spec";
import { type BundleOptions, type ContainerInit, INITS, renderBundle } from "./bundle";
import { GUEST_DIGEST, guestPart } from "./placeholderPart";

export interface BundleSource {
  /** The result of `planPlaceholder`. */
  readonly host: DeployHostPlan;
  readonly options: GoalOptions;
  readonly generation: number;
  /** The Access token, which a machine needs before it has a tunnel. */
  readonly access: SecretFile | undefined;
}

/**
 * Returns the bundle. If daemons require a cluster token, the guest makes one of its own.
 */
export function guestBundle(source: BundleSource): string {
  const { host, options } = source;
  const isRequired = Boolean(options.requiredToken?.(host.name));
  const own: GoalOptions = {
    ...options,
    parts: (one, machine) =>
      (options.parts?.(one, machine) ?? []).map((part) => guestPart(part, host.connection.user)),
    token: isRequired ? { text: "", digest: GUEST_DIGEST } : null,
    requiredToken: () => (isRequired ? GUEST_DIGEST : null),
  };
  return renderBundle(bundleOptions({ ...source, options: own }));
}

function bundleOptions({ host, options, generation, access }: BundleSource): BundleOptions {
  const goals = INITS.map((init) => [init, presentGoal(host, options, machineWith(init))] as const);
  const [[, goal]] = goals as [(typeof goals)[number]];
  // A guest records no stack, so that the bundle does not depend on that name.
  const specs = goals.map(([init, { prepare, activate }]) => [
    init,
    { prepare: { ...prepare, stack: undefined }, activate },
  ]);
  const files = [...(goal.secrets?.files ?? [])];
  if (access && !files.some(({ path }) => path === access.path))
    files.push({ ...access, owner: host.connection.user });
  const prepared = goal.prepare.state === "present" ? goal.prepare.files : [];
  return {
    generation,
    placeholder: host,
    specs: Object.fromEntries(specs) as BundleOptions["specs"],
    secrets: { node: host.name, files },
    contents: Object.fromEntries(goal.contents),
    nodes: prepared.find(({ path }) => path === NODES)?.digest ?? "",
  };
}

/** Describes a container whose start script has started tailscaled without a TUN device. */
function machineWith(init: ContainerInit): Machine {
  return { init, tun: false, tailnetFolder: null, tailnet: FOREIGN_TAILSCALED };
}
