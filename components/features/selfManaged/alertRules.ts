/** Prometheus' rules for self-managed nodes. Unless such a node runs an exporter, those of the other nodes report on it. Pure. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { CAP_PERCENT, CLEAN_UP_DELETES } from "../../ringrift/cleanUp";

export type AlertedMember = Pick<DeployHostPlan, "name" | "provider" | "voter">;

/**
 * Returns the alerts for self-managed nodes, and the records that the quorum's and the leader's rules in
 * monitoring/rules.yml use.
 * @param monitor it believes only its own host and the voters
 */
export function memberRules(
  members: readonly AlertedMember[],
  monitor: string,
  leader?: string | null,
) {
  if (members.length === 0) return [];
  const records = members.flatMap(({ name, provider, voter }) =>
    ["up", "leads", "disk_used_percent", "key_expiry_timestamp_seconds"].map((what) => ({
      record: `p2p:member_${what}`,
      expr: `max(p2p_member_${what}{member="${name}",role="voter"} or p2p_member_${what}{member="${name}",node="${monitor}"})`,
      labels: { node: name, provider, role: voter ? "voter" : "worker" },
    })),
  );
  // With this name, the alert SecretExpires covers these nodes too.
  const key = {
    record: "p2p_secret_expiry_timestamp_seconds",
    expr: "p2p:member_key_expiry_timestamp_seconds",
    labels: { secret: "the host's key for the tailnet" },
  };
  const ifLeader = leader
    ? `{{ if eq $labels.node "${leader}" }}, which is the leader{{ end }}`
    : "";
  const down = {
    alert: "NodeDown",
    expr: "p2p:member_up == 0 unless on (node) p2p_exporter_up == 1 unless on () p2p:blind == 1",
    for: "1m",
    keep_firing_for: "1m",
    labels: { severity: "warning", scope: "node" },
    annotations: { summary: `no node hears from this self-managed one${ifLeader}` },
  };
  const disk = {
    alert: "DiskNearlyFull",
    expr: `p2p:member_disk_used_percent > ${CAP_PERCENT} unless on (node) p2p_disk_size_bytes`,
    for: "5m",
    labels: down.labels,
    annotations: {
      summary: "the disk of its checkout is {{ $value }} % full",
      description: CLEAN_UP_DELETES,
    },
  };
  return [...records, key, down, disk];
}
