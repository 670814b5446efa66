/** Prometheus' rules for self-managed nodes. They have no exporter, so those of the other nodes report on them. Pure. */

import { type DeployHostPlan } from "../../hosts/plan/types";

export type AlertedMember = Pick<DeployHostPlan, "name" | "provider" | "voter">;

/**
 * Returns the alert for self-managed nodes, and two records that the quorum's and the leader's rules in
 * monitoring/rules.yml use.
 * @param monitor it believes only its own host and the voters
 */
export function memberRules(members: readonly AlertedMember[], monitor: string) {
  if (members.length === 0) return [];
  const records = members.flatMap(({ name, provider, voter }) =>
    ["up", "leads"].map((what) => ({
      record: `p2p:member_${what}`,
      expr: `max(p2p_member_${what}{member="${name}",role="voter"} or p2p_member_${what}{member="${name}",node="${monitor}"})`,
      labels: { node: name, provider, role: voter ? "voter" : "worker" },
    })),
  );
  const down = {
    alert: "NodeDown",
    expr: "p2p:member_up == 0 unless on () p2p:blind == 1",
    for: "1m",
    keep_firing_for: "1m",
    labels: { severity: "warning", scope: "node" },
    annotations: { summary: "no node hears from this self-managed one" },
  };
  return [...records, down];
}
