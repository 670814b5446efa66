/**
 * Test files that `npm run test:all`, and so CI, leaves to `npm run test:soak`, because they would double its time. Each
 * comment names what CI runs for the same feature. jest by itself runs any of them.
 */
module.exports = [
  // e2e/converge, e2e/faults, e2e/probe, cli/deploy
  "test/e2e/busy.test.ts",
  "test/e2e/stalls.test.ts",
  "test/e2e/support.test.ts",
  "test/e2e/twoScreens.test.ts",
  // e2e/failover, simulation/rollout
  "test/e2e/leader.test.ts",
  // e2e/paths, components/paths
  "test/e2e/forwarderFaults.test.ts",
  "test/e2e/pathsMesh.test.ts",
  // e2e/firewall
  "test/e2e/otherFirewalls.test.ts",
  // e2e/tailnet, e2e/tailnetKeys, e2e/tailnetResources
  "test/e2e/tailnetLife.test.ts",
  // e2e/jobs
  "test/components/jobs/host.test.ts",
  // components/host/agent, e2e/source
  "test/components/host/supervisors.test.ts",
  "test/components/host/otherHosts/apt.test.ts",
  "test/components/host/otherHosts/git.test.ts",
  "test/components/host/otherHosts/python.test.ts",
  // conformance/conformance
  "test/conformance/crash.test.ts",
  "test/conformance/interchange.test.ts",
  "test/conformance/refusals.test.ts",
];
