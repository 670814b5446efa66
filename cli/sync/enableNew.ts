/** Switches on the hosts that a provider's list has added, as `fleet enable` does. Pure. */

import { type PlanOptions } from "../../hosts/plan/planFleet";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { enableHosts } from "../shared/inventory/enableHosts";
import { type InstanceDecision } from "./decideInstances";

export interface EnabledNew {
  readonly text: string;
  /** The new hosts' entries as they are in `text`. */
  readonly added: InstanceDecision["added"];
  /** Says for each refused host why it stays switched off. */
  readonly refused: ReadonlyMap<string, string>;
}

/** Switches on the added hosts, which `text` has already, switched off. */
export function enableNew(
  text: string,
  provider: ProviderName,
  added: InstanceDecision["added"],
  planOptions: PlanOptions,
): EnabledNew {
  // Only its volume keeps a container's games and models.
  const volume = PROVIDERS[provider].container?.volumes[0];
  const defaultPath = volume && `${volume}/ringrift/ai-service`;
  const { changes, ...enabled } = enableHosts(text, [...added.keys()], {
    planOptions,
    defaultPath,
  });
  const entries = [...added].map(([name, entry]) => {
    const prefix = `hosts.${name}.`;
    const values = changes
      .filter(({ key }) => key.startsWith(prefix))
      .map(({ key, value }) => [key.slice(prefix.length), value] as const);
    return [name, { ...entry, ...Object.fromEntries(values) }] as const;
  });
  return { ...enabled, added: new Map(entries) };
}
