/**
 * Test files that `npm run test:all`, and so CI, leaves to `npm run test:soak`, because they would double its time. Each
 * comment names what CI runs for the same feature. jest by itself runs any of them.
 */
module.exports = [
  // e2e/converge, e2e/contract, e2e/probe, cli/deploy, components/host/resident
  "test/e2e/faults.test.ts",
  "test/e2e/busy.test.ts",
  "test/e2e/stalls.test.ts",
  "test/e2e/support.test.ts",
  "test/e2e/twoScreens.test.ts",
  // e2e/failover, simulation/rollout
  "test/e2e/leader.test.ts",
  "test/e2e/leaderAndContainer.test.ts",
  // e2e/takeover, e2e/selfManaged, simulation/mac, cli/nodeFolder
  "test/e2e/mac.test.ts",
  // e2e/source, components/host/releases, simulation/rollout
  "test/e2e/releases.test.ts",
  // e2e/tunnels, e2e/tunnelDrift, e2e/partialRuns
  "test/e2e/tunnelResources.test.ts",
  // e2e/installed, e2e/engineOptions, package/package, docs/commands, cli/workflowLint
  "test/e2e/teamProject.test.ts",
  "test/e2e/component.test.ts",
  "test/e2e/documentedPulumi.test.ts",
  "test/package/gitUrl.test.ts",
  "test/cli/workflowRun.test.ts",
  // components/host/otherHosts/volume
  "test/e2e/volume.test.ts",
  // Every other test on a lab, and the other files of lab/hosts
  "test/lab/hosts/lab.test.ts",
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
