/** Lab hosts in any number, and what is done to them between runs. */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseDocument, stringify } from "yaml";
import { DAEMON_PATHS } from "../../../components/ringrift/daemon";
import { projectRoot } from "../../../components/shared/projectRoot";
import { Lab } from "../../../lab/fleet/lab";
import { stackConfig } from "../../../lab/fleet/program";

export interface BenchLab {
  readonly lab: Lab;
  readonly names: readonly string[];
  readonly folder: string;
}

export async function startLab(
  folder: string,
  count: number,
  kind: "bare" | "systemd",
  voters = 5,
): Promise<BenchLab> {
  const names = Array.from({ length: count }, (_, index) => `g${index + 1}`);
  const addressOf = (index: number): string =>
    `10.77.${1 + Math.floor(index / 200)}.${(index % 200) + 1}`;
  const entry = (_: string, index: number): object => ({
    ssh_host: addressOf(index),
    p2p_public_host: addressOf(index),
    ringrift_path: "~/ringrift/ai-service",
    role: index === 0 ? "coordinator" : "gpu_selfplay",
    status: "ready",
    p2p_enabled: true,
  });
  const inventory = join(folder, "hosts.yaml");
  const machines = join(folder, "machines.yaml");
  const hosts = Object.fromEntries(names.map((name, index) => [name, entry(name, index)]));
  writeFileSync(inventory, stringify({ p2p_voters: names.slice(0, voters), hosts }));
  const machine = () => ({ kind, tun: kind === "systemd", modules: true });
  writeFileSync(machines, stringify(Object.fromEntries(names.map((name) => [name, machine()]))));
  const lab = await Lab.up({ id: `b${count}`, inventory, machines });
  configure(lab);
  const bench = { lab, names, folder };
  await onHosts(
    bench,
    names,
    `echo '${SELDOM}\n${QUICK_STOP}' > /root/ringrift/ai-service/.env.local`,
  );
  return bench;
}

/**
 * Every daemon calls every other, on the cores that are measured, and all at about the same time, because they started together:
 * 100 of them took all of two cores for 40 s. So after their first calls they do it once an hour.
 */
const SELDOM = [
  "RINGRIFT_P2P_HEARTBEAT_INTERVAL=3600",
  "RINGRIFT_P2P_GOSSIP_INTERVAL=3600",
  "RINGRIFT_P2P_PEER_TIMEOUT=14400",
  "RINGRIFT_STANDIN_CLAIM_SECONDS=3600",
  "RINGRIFT_STANDIN_JOBS_SECONDS=3600",
].join("\n");

/** Otherwise every tool would spend most of a rolling restart waiting for daemons to end. */
const QUICK_STOP = "RINGRIFT_STANDIN_STOP_SECONDS=0";

/** The lab's stack settings, but with the product's own number of scripts at a time: the lab's is for a handful of hosts. */
function configure(lab: Lab): void {
  const settings = parseDocument(
    readFileSync(join(projectRoot(), "lab", "Pulumi.lab.yaml"), "utf8"),
  );
  settings.deleteIn(["config", "p2p:probeParallel"]);
  const folder = lab.directory.file("project");
  mkdirSync(folder, { mode: 0o700 });
  writeFileSync(join(folder, "Pulumi.lab.yaml"), stackConfig(settings.toString(), lab.inventory));
}

/** Writes today's defaults into the settings, so that an earlier release runs the same fleet. */
export function spellOutDefaults({ lab }: BenchLab): void {
  const file = lab.directory.file("project/Pulumi.lab.yaml");
  const defaults = {
    "p2p:paths": { enabled: true },
    "p2p:ringrift": { loop: false },
    "p2p:onboarding": "automatic",
    "p2p:voterRestarts": "groups",
    "p2p:busyWorkers": "drain",
    "p2p:observer": true,
    "p2p:daemonPaths": DAEMON_PATHS,
  };
  writeFileSync(file, stackConfig(readFileSync(file, "utf8"), lab.inventory, defaults));
}

/** Runs something on hosts at once, as root and past SSH. @throws Error when it fails on one */
export async function onHosts(
  { lab }: BenchLab,
  names: readonly string[],
  script: string,
): Promise<string[]> {
  return Promise.all(
    names.map(async (name) => {
      const { code, stdout, stderr } = await lab.inside(name, ["bash", "-c", script]);
      if (code !== 0) throw new Error(`${name}: ${script}: ${stderr}`);
      return stdout;
    }),
  );
}

export function votersOf({ lab }: BenchLab): string[] {
  return (parse(readFileSync(lab.inventory, "utf8")) as { p2p_voters: string[] }).p2p_voters;
}

/** Changes a setting that every daemon reads at its start: the fifth and the sixth host take turns as a voter. */
export async function swapVoter(bench: BenchLab): Promise<void> {
  const { lab, names } = bench;
  const inventory = parseDocument(readFileSync(lab.inventory, "utf8"));
  inventory.setIn(["p2p_voters", 4], votersOf(bench)[4] === names[4] ? names[5] : names[4]);
  writeFileSync(lab.inventory, inventory.toString({ lineWidth: 0 }));
  // No tool is to find its release there already.
  const others = "find releases/* -maxdepth 0 ! -samefile current/";
  await onHosts(bench, names, `cd /opt/ringrift-p2p && ${others} -exec rm -r {} +`);
}

/** Takes everything of the fleet from every host. */
export async function wipe(bench: BenchLab): Promise<void> {
  const script = [
    "systemctl disable -q --now ringrift-p2p-{node,forwarder,copier} 2>/dev/null",
    "systemctl disable -q --now ringrift-p2p-firewall 2>/dev/null",
    "nft delete table inet ringrift_p2p 2>/dev/null",
    `rm -rf /opt/ringrift-p2p /etc/ringrift /etc/systemd/system/ringrift-p2p-* /root/ringrift/ai-service/config/*.yaml`,
    "systemctl daemon-reload",
  ];
  await onHosts(bench, bench.names, script.join("; "));
  rmSync(bench.lab.directory.file("state/.pulumi"), { recursive: true, force: true });
}
