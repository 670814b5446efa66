/** Plans a future container, as if the inventory had one more host with the common keys of the others. */

import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { type Finding } from "../../../hosts/finding";
import { loadInventory } from "../../../hosts/inventory";
import { LARGEST_NUMBER } from "../../../hosts/plan/number";
import { planFleet, type PlanOptions } from "../../../hosts/plan/planFleet";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type ProviderName } from "../../../hosts/providers";
import { newEntry } from "./newEntry";

/** Returns the name of a provider's placeholder host. */
function placeholderName(provider: ProviderName): string {
  return `${provider}-not-yet-named`;
}

/**
 * @param given inventory keys of such containers
 * @returns the plan, or the mistakes in the keys
 */
export function planPlaceholder(
  fleet: CheckedInventory,
  provider: ProviderName,
  given: Readonly<Record<string, unknown>>,
  options: PlanOptions,
): DeployHostPlan | string {
  const name = placeholderName(provider);
  const unknown = { id: "", endpoints: [], user: undefined };
  const entry = {
    ...newEntry(provider, fleet, unknown, true),
    // Never dialled: the container makes the connection.
    ssh_host: "192.0.2.1",
    ...given,
    provider,
    p2p_enabled: true,
    p2p_number: LARGEST_NUMBER,
  };
  const alone = loadInventory(JSON.stringify({ hosts: { [name]: entry } }), "selfProvisioning");
  const mistakes = mistakesIn(alone.findings, `hosts.${name}.`);
  if (mistakes.length > 0) return mistakes.join("; ");
  const host = alone.fleet?.hosts.get(name);
  const planned =
    host &&
    planFleet(
      {
        ...fleet,
        hosts: new Map([...fleet.hosts, [name, host]]),
        names: [...fleet.names, name],
        refused: new Map([...fleet.refused, ...(alone.fleet?.refused ?? [])]),
      },
      options,
    ).hosts.get(name);
  if (planned?.action === "deploy") return planned;
  return planned?.reason ?? "these settings do not describe a deployable host";
}

/** Returns the mistakes in the keys, with misspelt ones, which would otherwise be ignored. */
function mistakesIn(findings: readonly Finding[], place: string): string[] {
  return findings
    .filter(({ path }) => path.startsWith(place))
    .filter(({ severity, code }) => severity === "error" || code === "misspelt-key")
    .map(({ path, message, hint }) => {
      const text = `${path.slice(place.length)}: ${message}`;
      return hint === null ? text : `${text} (${hint})`;
    });
}
