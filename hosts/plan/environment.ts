/**
 * Builds the daemon's environment variables and the values of node.conf. No value is left to a default, because the
 * programs that read them disagree about the defaults.
 */

import { posix } from "node:path";
import { type DeployHostPlan, type VoterPlan } from "./types";

type HostWithoutEnvironment = Omit<DeployHostPlan, "environment" | "nodeConf">;

export const sortedByKey = (values: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1)));

/**
 * Returns the addresses that the daemon contacts first (its seeds). A node without peers gets its own address, because
 * with an empty list the daemon would dial its built-in peers.
 */
export function seedAddresses(host: HostWithoutEnvironment): readonly string[] {
  return host.peerAddresses.length > 0 ? host.peerAddresses : [`${host.loopback}:${host.port}`];
}

/**
 * Turns off features of the daemon that are on by default and conflict with our deployment. The daemon's own deployer
 * cannot be turned off, but it stays idle because the daemon's copy of the inventory has no `ssh_host`.
 */
const DISABLED_FEATURES = {
  // Without a reachable partner, each node forms a Raft group of one and leads.
  RINGRIFT_RAFT_ENABLED: "false",
  // These two features log in to nodes that seem to be down, kill the daemon there and start another.
  RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED: "false",
  RINGRIFT_CLUSTER_HEALING_ENABLED: "false",
};

/** Returns the daemon's environment variables, whose names and meanings the daemon defines. */
export function environmentOf(
  host: HostWithoutEnvironment,
  voters: VoterPlan,
): Record<string, string> {
  const userspace: Record<string, string> =
    // The daemon would lose all its peers if the proxy were not running, so the proxy is set only if a tailnet address
    // shows that tailscaled runs. With a forwarder, the daemon dials only loopback addresses, which must bypass the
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
    ...DISABLED_FEATURES,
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

/** In userspace mode, tailscaled offers its SOCKS5 and HTTP proxy here. The daemon expects this port by default. */
export const PROXY = "localhost:1055";

/** Returns the daemon's variables for userspace networking. */
export function proxyVariables(proxy: string): Record<string, string> {
  return {
    RINGRIFT_NEEDS_USERSPACE_TAILSCALE: "true",
    RINGRIFT_SOCKS_PROXY: `socks5://${proxy}`,
    RINGRIFT_TAILSCALE_SOCKS_PORT: proxy.replace(/.*:/, ""),
  };
}
