/** Chooses the first voters of an inventory that has none. Pure. */

import { isDeepStrictEqual } from "node:util";
import { type Inventory } from "../../../hosts/inventory";
import { isRelayed } from "../../../hosts/plan/addresses";
import { eolAt } from "../fileEdits/change";
import { pairOf, readInventoryText, startOf } from "../fileEdits/inventoryText";

/**
 * Returns three of the hosts if that many can vote, and otherwise one: two voters survive no more failures than one.
 * @returns none if the file has voters, or needs none
 */
export function firstVoters(
  { fleet, plan, findings }: Inventory,
  names: readonly string[],
): string[] {
  if (!findings.some(({ code }) => code === "voters-missing")) return [];
  const able = names.flatMap((name) => {
    const [host, planned] = [fleet?.hosts.get(name), plan?.hosts.get(name)];
    const isReached = planned?.action === "deploy" && planned.transport.kind !== "none";
    return host && isReached && !isRelayed(host) ? [host] : [];
  });
  const stable = able.filter(({ isContainer, isEphemeral }) => !isContainer && !isEphemeral);
  const chosen = stable.length > 0 ? stable : able;
  // A coordinator has to be a voter.
  const ordered = chosen.toSorted(
    (a, b) => Number(b.role === "coordinator") - Number(a.role === "coordinator"),
  );
  return ordered.slice(0, ordered.length >= 3 ? 3 : 1).map(({ name }) => name);
}

/** Adds `p2p_voters` above `hosts`. @returns undefined if the file has a form that should be edited by hand */
export function withVoters(text: string, voters: readonly string[]): string | undefined {
  const file = readInventoryText(text);
  if (!file) return undefined;
  const at = startOf(pairOf(file.document.contents, "hosts")?.key);
  // YAML readers would take some names for a number, a date or a boolean.
  const words = voters.map((name) =>
    /^(?!(true|false|yes|no|on|off|null|y|n)$)[a-z][\w.-]*$/i.test(name)
      ? name
      : JSON.stringify(name),
  );
  const line = `p2p_voters: [${words.join(", ")}]${eolAt(text, text.indexOf("\n", at))}`;
  const edited = text.slice(0, at) + line + text.slice(at);
  const expected = { ...file.values, p2p_voters: voters };
  return isDeepStrictEqual(readInventoryText(edited)?.values, expected) ? edited : undefined;
}
