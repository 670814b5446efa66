/**
 * The daemon's environment and node.conf. Every value is written, because programs that read them have different
 * defaults.
 */

import { posix } from "node:path";
import { type DeployHostPlan, type VoterPlan } from "./types";

type HostWithoutEnvironment = Omit<DeployHostPlan, "environment" | "nodeConf">;

const sortedByKey = (values: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1)));

/**
 * Returns the seeds' addresses. A node without peers names itself, or the daemon would use its built-in list of peers.
 */
export function seedAddresses(host: HostWithoutEnvironment): readonly string[] {
  return host.peerAddresses.length > 0 ? host.peerAddresses : [`${host.loopback}:${host.port}`];
}

/**
 * Parts of the daemon that are on by default and work against the stack. Its deployer has no switch; it stays idle
 * because the daemon's copy of the inventory has no `ssh_host`.
 */
const SWITCHED_OFF = {
  // Without a reachable partner, each node forms a Raft group of one and leads.
  RINGRIFT_RAFT_ENABLED: "false",
  // These two log in to nodes that they miss, kill the daemon there and start their own.
  RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED: "false",
  RINGRIFT_CLUSTER_HEALING_ENABLED: "false",
};

/** Returns the daemon's environment variables, whose names and meanings the daemon defines. */
export function environmentOf(
  host: HostWithoutEnvironment,
  voters: VoterPlan,
): Record<string, string> {
  const userspace: Record<string, string> =
    // With a proxy that does not run, the daemon would lose all its peers, so it is only set if a tailnet address shows
    // that tailscaled runs. With a forwarder, the daemon only dials loopback addresses, which must not go through the
    // proxy.
    host.networking === "userspace" && host.addresses.tailscale !== null && !host.forwarded
      ? proxyVariables(PROXY)
      : {};
  return sortedByKey({
    PYTHONPATH: host.aiServicePath,
    PYTHONUNBUFFERED: "1",
    RINGRIFT_IS_COORDINATOR: String(host.coordinator),
    RINGRIFT_NODE_ID: host.name,
    RINGRIFT_P2P_ADVERTISE_HOST: host.advertise,
    RINGRIFT_P2P_ADVERTISE_PORT: String(host.port),
    RINGRIFT_P2P_AUTO_UPDATE: "0",
    RINGRIFT_P2P_BOOTSTRAP_SEEDS: seedAddresses(host).join(","),
    RINGRIFT_P2P_PORT: String(host.port),
    RINGRIFT_P2P_VOTERS: voters.declared.join(","),
    // Two modules of the daemon read the same number under two names.
    RINGRIFT_P2P_VOTER_MIN_QUORUM: String(voters.quorum),
    RINGRIFT_VOTER_MIN_QUORUM: String(voters.quorum),
    ...SWITCHED_OFF,
    ...userspace,
  });
}

/**
 * Returns the keys of /etc/ringrift/node.conf, with the names that existing units and scripts use.
 * @param coordinatorUrl address of the coordinator for this node; empty if there is none, or no path to it
 */
export function nodeConfOf(
  host: HostWithoutEnvironment,
  voters: VoterPlan,
  coordinatorUrl: string,
): Record<string, string> {
  return sortedByKey({
    NODE_ID: host.name,
    P2P_PORT: String(host.port),
    P2P_PEERS: host.peerAddresses.join(","),
    P2P_SEEDS: seedAddresses(host).join(","),
    P2P_VOTERS: voters.declared.join(","),
    P2P_QUORUM: String(voters.quorum),
    ADVERTISE_HOST: host.advertise,
    IS_COORDINATOR: String(host.coordinator),
    RELAY_MODE: String(host.relay && host.mailboxes.length === 0),
    RINGRIFT_AI_PATH: host.aiServicePath,
    RINGRIFT_DIR: posix.dirname(host.aiServicePath),
    // Older units and scripts use other names for these two.
    RINGRIFT_PATH: posix.dirname(host.aiServicePath),
    COORDINATOR_URL: coordinatorUrl,
  });
}

/** SOCKS5 and HTTP proxy of userspace networking (the daemon's own default port). */
export const PROXY = "localhost:1055";

/** Returns the daemon's variables for userspace networking. */
export function proxyVariables(proxy: string): Record<string, string> {
  return {
    RINGRIFT_NEEDS_USERSPACE_TAILSCALE: "true",
    RINGRIFT_SOCKS_PROXY: `socks5://${proxy}`,
    RINGRIFT_TAILSCALE_SOCKS_PORT: proxy.replace(/.*:/, ""),
  };
}
