/**
 * Renders the daemon's own `config/cluster.yaml`, which has the only addresses at which its leader asks the voters for
 * the lease. They need not be tailnet addresses. The daemon reads the file again when it changes.
 */

import { type DeployHostPlan } from "../../hosts/plan/types";

const HEADER = `# Managed by p2p-fleet, until somebody edits it: then it stays as it is.
# Where this node reaches the voters. The leader asks them for its lease there.
`;

export function voterFilePath({ aiServicePath }: Pick<DeployHostPlan, "aiServicePath">): string {
  return `${aiServicePath}/config/cluster.yaml`;
}

/** Returns the file's text, or null if there is no other voter to ask. */
export function renderVoterFile({ voterHosts }: Pick<DeployHostPlan, "voterHosts">): string | null {
  const voters = Object.entries(voterHosts).sort(([a], [b]) => (a < b ? -1 : 1));
  if (voters.length === 0) return null;
  // JSON strings are valid YAML, and keep names from being read as numbers.
  const nodes = voters.map(
    ([name, address]) =>
      `  ${JSON.stringify(name)}: { tailscale_ip: ${JSON.stringify(address)} }\n`,
  );
  return `${HEADER}nodes:\n${nodes.join("")}`;
}
