/**
 * Compares p2p-fleet on the Pulumi CLI with plain ssh (which only logs in), pyinfra and Ansible, each set up as an
 * experienced user would. All apply the same configuration, and take turns on the same lab hosts.
 *
 *   npm run bench -- fleet [HOSTS ...] [--rounds N] [--without Ansible,...] [--only "first run,..."] [--containers]
 *                          [--against CHECKOUT] [--latencies 0,80]
 *
 * `fleet status` against plain ssh alone: npm run bench -- fleet 50 --only status --without pyinfra,Ansible
 *
 * `--against` adds the program of another checkout of this project, with its node_modules, under its commit ID. The
 * hosts get that version before each of its runs, and this one afterwards, so that no timed run includes an upgrade.
 * It ships a commit with its `fleet deploy`.
 * Each scenario runs once for each of `--latencies`, the milliseconds that are added to the controller's round trips.
 * `--only` takes beginnings of scenario names. `--without pyinfra:nothing` leaves a tool out of one scenario.
 * Default: the team's 17 hosts with systemd; 3 rounds. What takes more than 120 s is done once.
 * Containers have no service manager, so more of them fit on a machine; only plain ssh and this project look at those.
 *
 * Writes its results into docs/reference/performance.md, replacing older ones of the same kind, and redraws the picture.
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { format } from "prettier";
import { projectRoot } from "../../../components/shared/projectRoot";
import { silent } from "../../../lab/fleet/progress";
import { ensurePulumi } from "../../../lab/fleet/pulumiCli";
import { useRealisticDaemon, useRepository } from "./commits";
import {
  ansible,
  type Contender,
  fleetDeploy,
  fleetUp,
  installTools,
  mayGoBack,
  ours,
  plainSsh,
  pyinfra,
} from "./contenders";
import { withLatency } from "./distance";
import { type BenchLab, spellOutDefaults, startLab, swapVoter } from "./hosts";
import { measure, type Measured, settled } from "./measure";
import { reportOf } from "./report";
import { OURS, type Result } from "./result";
import {
  COMMIT,
  CONTAINERS,
  DEAD,
  REALISTIC_COMMIT,
  type Scenario,
  SCENARIOS,
  SETTING,
} from "./scenarios";
import { copyWanted } from "./wanted";

const say = (text: string): void => void process.stderr.write(`${text}\n`);

/** Seconds of a run that is not repeated. */
const TOO_LONG = 120;
const TEAMS_HOSTS = 17;

async function rounds(
  bench: BenchLab,
  contenders: readonly Contender[],
  scenario: Scenario,
  count: number,
): Promise<Result[]> {
  const able = contenders.filter((one) => one[scenario.does] !== undefined);
  const runs = new Map(able.map(({ name }): [string, Measured[]] => [name, []]));
  for (let round = 0; round < count; round += 1)
    for (const contender of able) {
      if ((runs.get(contender.name)?.[0]?.seconds ?? 0) > TOO_LONG) continue;
      if (contender.enter) await measure(bench.lab, contender.enter(), say);
      await scenario.prepare?.(bench);
      await settled(bench.lab);
      const commands = contender[scenario.does]?.() ?? [];
      // One host that did not answer in time, and the others' run of many minutes would be lost.
      const one = await measure(bench.lab, commands, say);
      const isUndone = await scenario.check?.(bench).then(
        () => false,
        (error: unknown) => {
          say(`${contender.name} has left work undone: ${String(error)}`);
          return true;
        },
      );
      runs.get(contender.name)?.push({ ...one, failed: one.failed || isUndone === true });
      say(
        `${bench.names.length} hosts, ${scenario.name}: ${contender.name} ${one.seconds.toFixed(1)} s`,
      );
      if (contender.leave) await measure(bench.lab, contender.leave(), say);
    }
  return [...runs].map(([contender, measured]) => ({
    hosts: bench.names.length,
    scenario: scenario.name,
    contender,
    runs: measured,
  }));
}

async function writeReport(results: readonly Result[]): Promise<void> {
  const file = join(projectRoot(), "docs", "reference", "performance");
  const { page, picture } = reportOf(readFileSync(`${file}.md`, "utf8"), results);
  writeFileSync(`${file}.md`, await format(page, { parser: "markdown" }));
  writeFileSync(`${file}.svg`, picture);
}

interface Options {
  readonly times: number;
  readonly without: readonly string[];
  readonly only: readonly string[];
  readonly containers: boolean;
  readonly against: string | undefined;
  readonly latencies: readonly number[];
}

/** What our own runs are compared with: `fleet up --yes`, `fleet deploy`, plain `pulumi up`, and another version. */
function variants(bench: BenchLab, cli: string, against: string | undefined): Contender[] {
  const { apply, roll, ship } = ours(bench, cli, { isPlain: true });
  const plain = { name: `${OURS} (plain pulumi up)`, apply, roll, ship };
  const own = [fleetUp(bench, cli), fleetDeploy(bench, cli), plain];
  if (against === undefined) return own;
  const commit = execFileSync("git", ["-C", against, "rev-parse", "--short", "HEAD"]).toString();
  const other = ours(bench, cli, { checkout: resolve(against) });
  const switches = { enter: () => other.apply().map(mayGoBack), leave: ours(bench, cli).apply };
  const { ship: deploy } = fleetDeploy(bench, cli, resolve(against));
  const name = `${OURS} of ${commit.trim()}`;
  return [...own, { ...other, ...switches, ship: deploy, status: undefined, name }];
}

function isLeftOut(without: readonly string[], tool: string, scenario: Scenario): boolean {
  return without.some((entry) => {
    const [name, beginning = ""] = entry.split(":");
    return name === tool && scenario.name.startsWith(beginning);
  });
}

/** Writes the results of each scenario as soon as it has them. */
async function compare(
  count: number,
  { times, without, only, containers, against, latencies }: Options,
): Promise<void> {
  const isAsked = ({ name }: Scenario): boolean =>
    only.length === 0 || only.some((beginning) => name.startsWith(beginning));
  // Up to five hosts are all voters, so none can take another's place.
  const isWanted = (one: Scenario): boolean => isAsked(one) && (one !== SETTING || count > 5);
  if (containers && !CONTAINERS.some(isWanted)) return;
  const folder = mkdtempSync(join(tmpdir(), "bench-fleet-"));
  const needsTools = !["pyinfra", "Ansible"].every((name) => without.includes(name));
  const [tools, cli] = [needsTools ? await installTools() : "", await ensurePulumi(silent)];
  say(`${count} hosts: booting them`);
  const bench = await startLab(folder, count, containers ? "bare" : "systemd");
  try {
    if (against !== undefined) spellOutDefaults(bench);
    const own = ours(bench, cli);
    // Containers wait for their daemons longer than they work.
    const flags = containers ? ["--parallel", "32"] : [];
    const converge = () => measure(bench.lab, ours(bench, cli, { flags }).apply());
    await converge();
    const report = async (scenarios: readonly Scenario[], contenders: readonly Contender[]) => {
      for (const scenario of scenarios.filter(isWanted)) {
        const included = contenders.filter(({ name }) => !isLeftOut(without, name, scenario));
        for (const latency of latencies) {
          const run = () => rounds(bench, included, scenario, times);
          const results = await withLatency(bench.lab, latency, run);
          await writeReport(results.map((result) => ({ ...result, latency })));
        }
      }
    };
    if (containers) return await report(CONTAINERS, [plainSsh(bench), own]);
    await copyWanted(bench);
    if (isWanted(SETTING)) {
      await swapVoter(bench);
      await converge();
      await copyWanted(bench);
    }
    const others = [plainSsh(bench), pyinfra(bench, tools), ansible(bench, tools)];
    const contenders = [...others, own, ...variants(bench, cli, against)];
    await report(SCENARIOS, contenders);
    if ([COMMIT, REALISTIC_COMMIT].some(isWanted)) {
      await useRepository(bench);
      await converge();
      await report([COMMIT], contenders);
    }
    if (isWanted(REALISTIC_COMMIT)) {
      await useRealisticDaemon(bench);
      await converge();
      await report([REALISTIC_COMMIT], contenders);
    }
    if (!isWanted(DEAD)) return;
    const dead = bench.names.slice(-Math.ceil(count / 10));
    await Promise.all(dead.map((name) => bench.lab.break(name, "cut")));
    await report([DEAD], contenders);
  } finally {
    await bench.lab.down();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      rounds: { type: "string", default: "3" },
      without: { type: "string", default: "" },
      only: { type: "string", default: "" },
      containers: { type: "boolean", default: false },
      against: { type: "string" },
      latencies: { type: "string", default: "0,80" },
    },
  });
  const listed = (text: string): string[] => text.split(",").filter((name) => name !== "");
  const options = {
    times: Number(values.rounds),
    without: listed(values.without),
    only: listed(values.only),
    containers: values.containers,
    against: values.against,
    latencies: listed(values.latencies).map(Number),
  };
  if (options.latencies.length === 0 || !options.latencies.every((one) => one >= 0))
    throw new Error("--latencies takes milliseconds, such as 0,80");
  const counts = positionals.map(Number).filter((count) => count > 0);
  for (const count of counts.length > 0 ? counts : [TEAMS_HOSTS]) await compare(count, options);
}

main().catch((error: unknown) => {
  say(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
});
