/**
 * Order of the test files: the slowest first. In jest's default order, by file size if no times are known, a slow file may
 * start last, and the other cores are idle until it ends.
 */
const Sequencer = require("@jest/test-sequencer").default;

/** Ordered by duration on two cores; files that are not listed start after these. */
const LONG = [
  "e2e/takeover",
  "e2e/tunnels",
  "e2e/tailnet",
  "e2e/converge",
  "e2e/relay",
  "e2e/teamProject",
  "e2e/provisioning",
  "e2e/identity",
  "e2e/stalls",
  "e2e/paths",
  "e2e/releases",
  "components/host/releases",
  "components/jobs/host",
  "e2e/faults",
  "e2e/firewall",
  "e2e/support",
  "e2e/source",
  "e2e/quorum",
  "compat/hosts.e2e",
  "e2e/services",
  "e2e/jobs",
  "e2e/leader",
  "e2e/failover",
  "e2e/tailnetLife",
  "components/host/supervisors",
  "e2e/tunnelResources",
  "lab/hosts/lab",
  "e2e/selfManaged",
  "e2e/leaderAndContainer",
  "e2e/network",
  "components/host/agent",
  "e2e/monitoring",
  "e2e/adoption",
  "e2e/pathsMesh",
  "components/host/otherHosts/python",
  "components/host/otherHosts/apt",
  "components/host/otherHosts/git",
  "components/host/otherHosts/volume",
  "e2e/installed",
  "e2e/otherFirewalls",
  "e2e/forwarderFaults",
  "e2e/shard",
  "e2e/tunnelDrift",
  "e2e/twoScreens",
  "lab/tailnet/lab",
  "e2e/token",
  "e2e/volume",
  "conformance/conformance",
  "conformance/crash",
  // Unit tests that mostly wait, so they run well in parallel with CPU-bound ones.
  "components/relay/servers",
  "components/copies/copier",
  "components/relay/limits",
  "components/relay/brokers",
  "lab/providers/command/hang",
  "package/gitUrl",
  "components/paths/failover",
  "components/paths/forwarderSettings",
  "cli/workflowLint",
  "package/package",
  "components/rentals/become",
  "components/host/probe/probe",
];

/** @param {string} path */
function rankOf(path) {
  const rank = LONG.findIndex((name) => path.endsWith(`/test/${name}.test.ts`));
  if (rank !== -1) return rank;
  // A new end-to-end file may well take minutes, so it must not start last.
  return path.includes("/test/e2e/") ? LONG.length : LONG.length + 1;
}

module.exports = class LongestFirst extends Sequencer {
  /** @param tests to run @returns the same tests, in the order in which they start */
  sort(tests) {
    return super.sort(tests).sort((a, b) => rankOf(a.path) - rankOf(b.path));
  }
};
