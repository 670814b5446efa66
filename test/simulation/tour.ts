/** `npm start` runs the lab where that is possible. Elsewhere it shows the real program on the tests' simulated hosts. */

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { stringify } from "yaml";
import { foreground } from "../../cli/foreground";
import { projectRoot } from "../../components/projectRoot";
import { runProgram } from "../../cli/runProgram";
import { runPulumi } from "../../cli/stack/pulumi";
import { runStatus } from "../../cli/status/run";
import { canCreateNamespaces, machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { serveConnector, SOCKET_VARIABLE } from "./bridge";
import { SimulatedHosts } from "./hosts";
import { entryOf } from "./inventory";

const STACK = "tour";
const VOTERS = ["h1", "h2", "h3"];
const WORKERS = ["gpu-1", "gpu-2"];

/** Reads the command line, and runs the lab or the tour. */
export function start(): void {
  void new Command("npm start --")
    .description("Deploy to the lab where it can run, and to simulated hosts elsewhere.")
    .option("--simulated", "use simulated hosts even where the lab can run")
    .action(async ({ simulated }: { simulated?: true }) => {
      if (simulated || whyNoLab(machineFacts()) !== null || !canCreateNamespaces()) return tour();
      const fleet = join(projectRoot(), "bin", "fleet.js");
      process.exitCode = await foreground([process.execPath, fleet, "lab", "up"]);
    })
    .parseAsync();
}

async function tour(): Promise<void> {
  console.log("These five hosts are simulated, and train nothing. The program is the real one.");
  const hosts = new SimulatedHosts();
  const socket = enterNewProject();
  (await serveConnector(hosts, socket)).unref();

  heading("1. The first run installs the daemons.", "fleet up");
  await converge(hosts, "up");

  heading("2. The daemon of gpu-1 stops, and the preview finds that.", "fleet preview");
  hosts.faults.set("gpu-1", "stopped");
  await converge(hosts, "preview");

  heading("3. The next run repairs that host, and leaves the others alone.", "fleet up");
  await converge(hosts, "up");

  heading("4. Status asks every host.", "fleet status");
  hosts.beginRun();
  await runStatus(undefined, { stack: STACK, parallel: "64", every: "30", connector: hosts });

  heading("5. The daemons' peer list is an output of the stack.", "pulumi stack output peers");
  console.log(runPulumi(["stack", "output", "peers"], STACK, "the stack has no outputs"));
  console.log('Nothing is left running. Go on with "Your own fleet" in README.md.');
}

function heading(title: string, command: string): void {
  console.log(`\n${title}\n$ ${command}`);
}

/** Runs the program and prints its recap. If the run fails, it also prints Pulumi's output, and ends the tour. */
async function converge(hosts: SimulatedHosts, verb: "up" | "preview"): Promise<void> {
  hosts.beginRun();
  const output: Buffer[] = [];
  const options = ["--stack", STACK, ...(verb === "up" ? ["--yes", "--skip-preview"] : [])];
  const { code } = await runProgram(verb, options, { collect: (text) => output.push(text) });
  if (code === 0) return;
  process.stderr.write(Buffer.concat(output));
  process.exit(code);
}

/**
 * Creates a project with an empty stack in a temporary folder, and makes it the current one until the process ends.
 * @returns the socket at which its program expects the hosts
 */
function enterNewProject(): string {
  const folder = mkdtempSync(join(tmpdir(), "tour-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => {
      // During a run, `foreground` passes the signal on, and waits for the engine to end.
      if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
    });
  process.chdir(folder);
  writeProject();
  // The user's own variables could point to a real stack.
  for (const name of Object.keys(process.env))
    if (/^(PULUMI|FLEET|P2P)_/.test(name)) delete process.env[name];
  const socket = join(folder, "hosts.sock");
  Object.assign(process.env, {
    [SOCKET_VARIABLE]: socket,
    XDG_CACHE_HOME: join(folder, "cache"),
    PULUMI_ENGINE: "embedded",
    PULUMI_HOME: join(folder, "home"),
    PULUMI_BACKEND_URL: `file://${join(folder, "state")}`,
    PULUMI_CONFIG_PASSPHRASE: "the tour has no secrets",
  });
  runPulumi(["stack", "init"], STACK, "the stack cannot be created");
  return socket;
}

function writeProject(): void {
  const entries = [...VOTERS, ...WORKERS].map((name) => [
    name,
    { ...entryOf(name), ...(name === VOTERS[0] && { role: "coordinator" }) },
  ]);
  const inventory = { p2p_voters: VOTERS, hosts: Object.fromEntries(entries) as object };
  const runtime = { name: "nodejs", options: { typescript: false } };
  const program = join(projectRoot(), "test", "simulation", "main.js");
  writeFileSync("distributed_hosts.yaml", stringify(inventory));
  writeFileSync("Pulumi.yaml", stringify({ name: "p2p", runtime }));
  writeFileSync("package.json", "{}");
  writeFileSync("index.js", `module.exports = require(${JSON.stringify(program)});`);
  symlinkSync(join(projectRoot(), "node_modules"), "node_modules");
  mkdirSync("state");
}
