/** Facts of hosts, reduced to what leadership is judged by. */

import { type Facts } from "../../../../components/host/facts";
import { NODE_CONF } from "../../../../components/host/names";

interface Daemon {
  readonly leader?: string;
  readonly effective?: string;
  readonly uptime?: number;
  readonly heard?: Record<string, number>;
  /** The flag in a node.conf that differs from the wanted one; left out: it is the wanted one. */
  readonly flag?: boolean;
}

export function daemon(
  node: string,
  { leader, effective, uptime = 600, heard, flag }: Daemon = {},
) {
  const leaderId = leader ?? null;
  const role = leader === node ? "leader" : "follower";
  return {
    at: "2026-01-01T00:00:00Z",
    service: { state: "running", restarts: 0, startedAt: Date.UTC(2026, 0, 1) / 1000 - uptime },
    port: [{ ours: true }],
    health: { status: 200, nodeId: node, role, leaderId, uptimeSeconds: uptime },
    status: { role, leaderId, effectiveLeaderId: effective, alive: [], heard: heard ?? {} },
    files: { [NODE_CONF]: flag === undefined ? {} : { text: `IS_COORDINATOR="${flag}"\n` } },
    paths: null,
  } as unknown as Facts;
}

export function stopped(node: string, more: Daemon = {}): Facts {
  const facts = daemon(node, more);
  const service = { ...facts.service, state: "failed" };
  return { ...facts, service, port: [], health: null, status: null } as Facts;
}
