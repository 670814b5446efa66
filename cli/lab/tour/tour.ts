/** `npm start` runs the lab where that is possible. Elsewhere it shows the real program on simulated hosts. */

import { join } from "node:path";
import { Command } from "commander";
import { projectRoot } from "../../../components/shared/projectRoot";
import { canCreateNamespaces, machineFacts, whyNoLab } from "../../../lab/fleet/machineCheck";
import { run } from "../../../lab/fleet/run";
import { serveConnector } from "../../../lab/simulation/bridge";
import { SimulatedHosts } from "../../../lab/simulation/hosts";
import { deploy } from "../../deploy/run";
import { launchProgram } from "../../shared/pulumiRuns/runProgram";
import { runPulumi } from "../../shared/stack/pulumi";
import { readPin, writeCommit } from "../../shared/stack/sourcePin";
import { foreground } from "../../shared/terminal/foreground";
import { startApis } from "./apis";
import { networkLines, resourceLines, serviceLines, stackResources } from "./declared";
import { commit, enterNewProject, exampleInventory, proposeHost, STACK } from "./project";

const NEEDS_GIT = "This step is left out, because git is not installed.";

const fleet = (...args: string[]): Promise<number> =>
  foreground([process.execPath, join(projectRoot(), "bin", "fleet.js"), ...args]);

/** Reads the command line, and runs the lab or the tour. */
export function start(): void {
  void new Command("npm start --")
    .description("Deploy to the lab where it can run, and to simulated hosts elsewhere.")
    .option("--simulated", "use simulated hosts even where the lab can run")
    .action(async ({ simulated }: { simulated?: true }) => {
      if (simulated || whyNoLab(machineFacts()) !== null || !canCreateNamespaces()) return tour();
      console.log(
        "This machine can run the lab. For a short tour, with a bad commit that is stopped: npm start -- --simulated",
      );
      process.exitCode = await fleet("lab", "up");
    })
    .parseAsync();
}

async function tour(): Promise<void> {
  console.log("The program is the real one. The hosts, Tailscale and Cloudflare are simulated.");
  heading("1. The inventory lists three servers and two rented containers.");
  console.log(exampleInventory().replace(/ *#.*/g, "").replace(/\n+/g, "\n").trim());
  const hosts = serversAndContainers();
  (await serveConnector(hosts, enterNewProject(await startApis(hosts)))).unref();

  heading("2. The first run connects the hosts, and installs the daemons.", "pulumi up");
  await pulumiUp(hosts);

  heading("3. The stack now has these Pulumi resources.");
  const resources = stackResources();
  console.log([...resourceLines(resources), ...networkLines(resources, "hub-1")].join("\n"));

  heading("4. Its commands have installed systemd units, and supervisord programs in containers.");
  console.log(["hub-1", "vast-1"].flatMap((name) => serviceLines(hosts.host(name))).join("\n"));

  heading(
    "5. Somebody stops the daemon of hub-2. A deploy finds that, and ships a new commit.",
    "fleet deploy",
  );
  hosts.faults.set("hub-2", "stopped");
  await deployNewCommit(hosts);

  heading(
    "6. The next pinned commit is healthy, but asks for no work. The canary stops it.",
    "fleet up",
  );
  await tryIdleCommit(hosts);

  heading("7. The daemons' peer list is an output of the stack.", "pulumi stack output peers");
  console.log(runPulumi(["stack", "output", "peers"], STACK, "the stack has no outputs").trim());
  console.log("On every host, these addresses lead to the voters over whichever network works.");

  heading(
    "8. A pull request adds a container. Its check shows this, and needs no secret.",
    "fleet diff",
  );
  if (proposeHost("vast-2")) process.exitCode = await fleet("diff", "--stack", STACK);
  else console.log(NEEDS_GIT);
  console.log('\nNothing is left running. Go on with "Your own fleet" in README.md.');
}

function serversAndContainers(): SimulatedHosts {
  const hosts = new SimulatedHosts();
  hosts.redeem = () => Promise.resolve(undefined);
  hosts.moreFacts = (name) =>
    name.startsWith("hub-") ? {} : { container: true, init: "supervisord", tun: false };
  return hosts;
}

async function deployNewCommit(hosts: SimulatedHosts): Promise<void> {
  if (commit("Speed up selfplay") === undefined) {
    console.log(NEEDS_GIT);
    return;
  }
  hosts.beginRun();
  const code = await deploy(undefined, { stack: STACK, yes: true });
  if (code !== 0) process.exit(code);
}

/** Prints the recap of a run that has to fail at the canary. Any other result prints all output, and ends the tour. */
async function tryIdleCommit(hosts: SimulatedHosts): Promise<void> {
  const idle = commit("Tidy up the worker's loop");
  if (idle === undefined) {
    console.log(NEEDS_GIT);
    return;
  }
  hosts.idleCommits.add(idle);
  hosts.beginRun();
  const good = readPin(STACK);
  writeCommit(good, idle);
  const output: Buffer[] = [];
  const { result } = await launchProgram("up", ["--stack", STACK, "--yes", "--skip-preview"], {
    collect: (text) => output.push(text),
  });
  if (result?.badCommit?.commit !== idle) {
    process.stderr.write(Buffer.concat(output));
    process.exit(1);
  }
  writeCommit(readPin(STACK), good.commit);
}

function heading(title: string, command?: string): void {
  console.log(`\n${title}${command === undefined ? "" : `\n$ ${command}`}`);
}

/** Runs plain Pulumi, and prints the recap from among its diagnostics. A failure prints all output, and ends the tour. */
async function pulumiUp(hosts: SimulatedHosts): Promise<void> {
  hosts.beginRun();
  const pulumi = [process.execPath, join(projectRoot(), "lab", "bin", "pulumi")];
  const { code, stdout, stderr } = await run([
    ...pulumi,
    "up",
    "--stack",
    STACK,
    "--yes",
    "--skip-preview",
  ]);
  const [recap, indent = ""] = /^( *)Fleet: .*\n\1Voters: .*(\n\1.+)+/m.exec(stdout) ?? [];
  if (code !== 0 || recap === undefined) {
    process.stderr.write(stdout + stderr);
    process.exit(1);
  }
  console.log(`…\n${recap}`.replaceAll(`\n${indent}`, "\n"));
}
