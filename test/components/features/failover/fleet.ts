/** An inventory with a leader, a standby, a third voter and a worker. */

import { stringify } from "yaml";
import { loadInventory } from "../../../../hosts/inventory";
import { type Failover } from "../../../../hosts/plan/types";

export const FAILOVER: Failover = { from: "a", to: "b", at: "2026-01-01T00:00:00Z" };

type Keys = Record<string, unknown>;

/** @param hosts further keys by host; null leaves it out */
export function inventoryText(top: Keys = {}, hosts: Record<string, Keys | null> = {}): string {
  const entries = ["a", "b", "c", "w"].flatMap((name, index) => {
    const address = `10.0.0.${index + 1}`;
    const entry = {
      ssh_host: address,
      p2p_public_host: address,
      ssh_user: "root",
      ringrift_path: "~/ringrift/ai-service",
      role: name === "a" ? "coordinator" : "backbone",
      status: "ready",
      p2p_enabled: true,
      ...hosts[name],
    };
    return hosts[name] === null ? [] : [[name, entry] as const];
  });
  return stringify({ p2p_voters: ["a", "b", "c"], ...top, hosts: Object.fromEntries(entries) });
}

export function planned(text = inventoryText(), failover?: Failover) {
  const { fleet, plan, findings } = loadInventory(text, "", {
    paths: { inboundPort: 8779 },
    failover,
  });
  if (!fleet || !plan) throw new Error(JSON.stringify(findings));
  return { fleet, plan, findings };
}
