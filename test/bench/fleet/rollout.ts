/**
 * Ships a commit of the realistic daemon to a fleet in the team's shape: 28 hosts with nine voters, 80 ms away.
 *
 *   npm run bench -- rollout [CHECKOUT]
 *
 * The fleet has the default settings, and pyinfra restarts the voters in the same groups. No run has the canary's soak.
 * CHECKOUT has a release since 0.9.0 with its node_modules. That release then installs the fleet and deploys first, and
 * the upgrade to this version must restart no daemon. The results go into docs/reference/performance.md.
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { format } from "prettier";
import { projectRoot } from "../../../components/shared/projectRoot";
import { VERSION } from "../../../components/shared/version";
import { silent } from "../../../lab/fleet/progress";
import { ensurePulumi } from "../../../lab/fleet/pulumiCli";
import { allRunLatest, publishCommit, useRealisticDaemon, useRepository } from "./commits";
import { type Contender, fleetDeploy, installTools, ours, pyinfra } from "./contenders";
import { withLatency } from "./distance";
import { type BenchLab, onHosts, spellOutDefaults, startLab } from "./hosts";
import { measure, settled } from "./measure";
import { type Shipped, withRollout } from "./rolloutSection";

const SHAPE = { hosts: 28, voters: 9, latency: 80 };
/** Six of nine voters are a majority plus one. */
const GROUP = 3;

const deployOf = (version: string): string => `\`fleet deploy\` of ${version}`;
const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** Ships a new commit. @throws Error unless every daemon then runs it */
async function ship(bench: BenchLab, tool: string, contender: Contender): Promise<Shipped> {
  publishCommit(bench);
  await settled(bench.lab);
  const { seconds, memory, others } = await measure(bench.lab, contender.ship?.() ?? []);
  await allRunLatest(bench);
  const busy = `other programs used ${Math.round(others * 100)} % of the cores`;
  say(`${tool}: ${seconds.toFixed(1)} s, ${Math.round(memory / 2 ** 20)} MB; ${busy}`);
  return { tool, seconds, memory };
}

async function writeSection(runs: readonly Shipped[]): Promise<void> {
  const file = join(projectRoot(), "docs", "reference", "performance.md");
  const page = withRollout(readFileSync(file, "utf8"), runs);
  writeFileSync(file, await format(page, { parser: "markdown" }));
}

async function upgrade(bench: BenchLab, cli: string): Promise<void> {
  const daemons = () => onHosts(bench, bench.names, "systemctl show -p MainPID ringrift-p2p-node");
  const before = await daemons();
  await measure(bench.lab, ours(bench, cli).apply());
  if (String(await daemons()) !== String(before))
    throw new Error("the upgrade has restarted a daemon");
  say("the upgrade has restarted no daemon");
}

/** Lets an earlier release deploy, and then upgrades its fleet. */
async function shipEarlier(bench: BenchLab, cli: string, checkout: string): Promise<Shipped> {
  const { version } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8")) as {
    version: string;
  };
  const shipped = await ship(bench, deployOf(version), fleetDeploy(bench, cli, checkout));
  await upgrade(bench, cli);
  return shipped;
}

async function compare(checkout: string | undefined): Promise<void> {
  const [tools, cli] = [await installTools(), await ensurePulumi(silent)];
  // A checkout bundles its CLI at the first start after an edit, which an installed package never does.
  for (const root of [checkout ?? [], projectRoot()].flat())
    execFileSync(process.execPath, [join(root, "bin", "fleet.js"), "--version"]);
  const folder = mkdtempSync(join(tmpdir(), "bench-rollout-"));
  const bench = await startLab(folder, SHAPE.hosts, "systemd", SHAPE.voters);
  try {
    await useRepository(bench);
    await useRealisticDaemon(bench);
    if (checkout) spellOutDefaults(bench);
    await measure(bench.lab, ours(bench, cli, { checkout }).apply());
    say("the fleet is installed");
    await withLatency(bench.lab, SHAPE.latency, async () => {
      const earlier = checkout ? [await shipEarlier(bench, cli, checkout)] : [];
      const own = await ship(bench, deployOf(VERSION), fleetDeploy(bench, cli));
      const other = await ship(bench, "pyinfra", pyinfra(bench, tools, GROUP));
      await writeSection([own, ...earlier, other]);
    });
  } finally {
    await bench.lab.down();
    rmSync(folder, { recursive: true, force: true });
  }
}

const [checkout] = process.argv.slice(2);
if (checkout?.startsWith("-")) {
  process.stderr.write("usage: npm run bench -- rollout [CHECKOUT]\n");
  process.exitCode = 2;
} else void compare(checkout && resolve(checkout));
