/**
 * Compares the CPU time of this version with that of an earlier one, on eight lab hosts with five voters.
 *
 *   npm run bench -- cpu CHECKOUT [ROUNDS]
 *
 * CHECKOUT has the earlier release with its node_modules. The two versions take turns. Each gets the hosts by an `up` that
 * is not timed, and then makes an idle preview and a deploy of the quick daemon, without the canary's soak.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import { silent } from "../../../lab/fleet/progress";
import { ensurePulumi } from "../../../lab/fleet/pulumiCli";
import { median } from "../median";
import { allRunLatest, publishCommit, useRepository } from "./commits";
import { fleetDeploy, mayGoBack, ours } from "./contenders";
import { type BenchLab, spellOutDefaults, startLab } from "./hosts";
import { type Command, measure, type Measured, settled } from "./measure";

const [HOSTS, VOTERS] = [8, 5];

type Turn = Readonly<Record<"preview" | "deploy", Measured>>;

async function takeTurn(bench: BenchLab, cli: string, checkout: string): Promise<Turn> {
  const timed = async (commands: readonly Command[]): Promise<Measured> => {
    await settled(bench.lab);
    return measure(bench.lab, commands);
  };
  const version = ours(bench, cli, { checkout });
  await measure(bench.lab, version.apply().map(mayGoBack));
  const preview = await timed(version.look());
  publishCommit(bench);
  const deploy = await timed(fleetDeploy(bench, cli, checkout).ship?.() ?? []);
  await allRunLatest(bench);
  return { preview, deploy };
}

function describe(task: keyof Turn, rounds: readonly (readonly [Turn, Turn])[]): string {
  const compare = (what: string, cpuOf: (one: Measured) => number): string => {
    const seconds = (side: 0 | 1) => median(rounds.map((round) => cpuOf(round[side][task])));
    const ratios = rounds.map(([earlier, own]) => cpuOf(own[task]) / cpuOf(earlier[task]));
    const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    return `${task}, ${what}: ${seconds(1).toFixed(2)} s against ${seconds(0).toFixed(2)} s; ratio ${median(ratios).toFixed(2)} (${range})\n`;
  };
  return (
    compare("controller", ({ processor }) => processor) +
    compare("hosts", ({ hosts }) => hosts) +
    compare("both", ({ processor, hosts }) => processor + hosts)
  );
}

async function compare(checkout: string, count: number): Promise<void> {
  const cli = await ensurePulumi(silent);
  const folder = mkdtempSync(join(tmpdir(), "bench-cpu-"));
  const bench = await startLab(folder, HOSTS, "systemd", VOTERS);
  try {
    spellOutDefaults(bench);
    await useRepository(bench);
    const rounds: (readonly [Turn, Turn])[] = [];
    for (let round = 0; round <= count; round += 1)
      rounds.push([
        await takeTurn(bench, cli, checkout),
        await takeTurn(bench, cli, projectRoot()),
      ]);
    // The first round has filled the caches of both versions.
    const warm = rounds.slice(1);
    process.stdout.write(describe("preview", warm) + describe("deploy", warm));
  } finally {
    await bench.lab.down();
    rmSync(folder, { recursive: true, force: true });
  }
}

const [checkout, rounds = "5"] = process.argv.slice(2);
if (checkout === undefined || checkout.startsWith("-") || !(Number(rounds) >= 1)) {
  process.stderr.write("usage: npm run bench -- cpu CHECKOUT [ROUNDS]\n");
  process.exitCode = 2;
} else void compare(resolve(checkout), Number(rounds));
