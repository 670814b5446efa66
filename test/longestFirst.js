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
  "e2e/provisioning",
  "e2e/identity",
  "e2e/component",
  "e2e/paths",
  "components/host/releases",
  "e2e/firewall",
  "e2e/source",
  "e2e/quorum",
  "e2e/standby",
  "compat/hosts.e2e",
  "e2e/services",
  "e2e/jobs",
  "e2e/failover",
  "e2e/selfManaged",
  "e2e/network",
  "components/host/agent",
  "e2e/monitoring",
  "e2e/adoption",
  "components/host/otherHosts/volume",
  "e2e/installed",
  "e2e/shard",
  "e2e/tunnelDrift",
  "lab/tailnet/lab",
  "e2e/token",
  "conformance/conformance",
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
