/**
 * Ships a commit of the realistic daemon to a fleet in the team's shape: 28 hosts with nine voters, 80 ms away.
 *
 *   npm run bench -- rollout CHECKOUT
 *
 * CHECKOUT has an earlier release with its node_modules. That release installs the fleet, and deploys once. This version
 * then upgrades the fleet, which must restart no daemon, and deploys with `p2p:voterRestarts: groups`. pyinfra follows on
 * the same hosts, with the voters one at a time and in the same groups. No run has the canary's soak.
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseDocument } from "yaml";
import { projectRoot } from "../../../components/projectRoot";
import { silent } from "../../../lab/fleet/progress";
import { ensurePulumi } from "../../../lab/fleet/pulumiCli";
import { allRunLatest, publishCommit, useRealisticDaemon, useRepository } from "./commits";
import { type Contender, fleetDeploy, installTools, ours, pyinfra } from "./contenders";
import { withLatency } from "./distance";
import { type BenchLab, onHosts, startLab } from "./hosts";
import { measure, settled } from "./measure";

const SHAPE = { hosts: 28, voters: 9, latency: 80 };
/** Six of nine voters are a majority plus one. */
const GROUP = 3;

const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** Ships a new commit, and returns the seconds. @throws Error unless every daemon then runs it */
async function ship(bench: BenchLab, name: string, contender: Contender): Promise<number> {
  publishCommit(bench);
  await settled(bench.lab);
  const { seconds, memory, others } = await measure(bench.lab, contender.ship?.() ?? []);
  await allRunLatest(bench);
  const busy = `other programs used ${Math.round(others * 100)} % of the cores`;
  say(`${name}: ${seconds.toFixed(1)} s, ${Math.round(memory / 2 ** 20)} MB; ${busy}`);
  return seconds;
}

async function upgrade(bench: BenchLab, cli: string): Promise<void> {
  const file = bench.lab.directory.file("project/Pulumi.lab.yaml");
  const settings = parseDocument(readFileSync(file, "utf8"));
  settings.setIn(["config", "p2p:voterRestarts"], "groups");
  writeFileSync(file, settings.toString({ lineWidth: 0 }));
  const daemons = () => onHosts(bench, bench.names, "systemctl show -p MainPID ringrift-p2p-node");
  const before = await daemons();
  await measure(bench.lab, ours(bench, cli).apply());
  if (String(await daemons()) !== String(before))
    throw new Error("the upgrade has restarted a daemon");
  say("the upgrade has restarted no daemon");
}

async function compare(checkout: string): Promise<void> {
  const [tools, cli] = [await installTools(), await ensurePulumi(silent)];
  // A checkout bundles its CLI at the first start after an edit, which an installed package never does.
  for (const root of [checkout, projectRoot()])
    execFileSync(process.execPath, [join(root, "bin", "fleet.js"), "--version"]);
  const folder = mkdtempSync(join(tmpdir(), "bench-rollout-"));
  const bench = await startLab(folder, SHAPE.hosts, "systemd", SHAPE.voters);
  try {
    await useRepository(bench);
    await useRealisticDaemon(bench);
    await measure(bench.lab, ours(bench, cli, { checkout }).apply());
    say("the earlier release has installed the fleet");
    await withLatency(bench.lab, SHAPE.latency, async () => {
      const earlier = await ship(bench, "earlier release", fleetDeploy(bench, cli, checkout));
      await upgrade(bench, cli);
      const own = await ship(bench, "this version", fleetDeploy(bench, cli));
      const serial = await ship(bench, "pyinfra", pyinfra(bench, tools));
      const grouped = await ship(bench, "pyinfra with groups", pyinfra(bench, tools, GROUP));
      const ratios = [earlier, serial, grouped].map((seconds) => (own / seconds).toFixed(2));
      say(`this version's time divided by the others': ${ratios.join(", ")}`);
    });
  } finally {
    await bench.lab.down();
    rmSync(folder, { recursive: true, force: true });
  }
}

const [checkout] = process.argv.slice(2);
if (checkout === undefined || checkout.startsWith("-")) {
  process.stderr.write("usage: npm run bench -- rollout CHECKOUT\n");
  process.exitCode = 2;
} else void compare(resolve(checkout));
