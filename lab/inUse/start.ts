/** Turns a lab's empty hosts into a fleet that its team runs by hand. */

import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { loadInventory } from "../../hosts/inventory";
import { inventoryCopy } from "../../hosts/inventoryCopy";
import { type FleetPlan } from "../../hosts/plan/types";
import { shellWord } from "../../hosts/shellWord";
import { withLabValues } from "../fleet/inventoryCopy";
import { type Lab } from "../fleet/lab";
import { LabError } from "../fleet/labError";
import { request } from "../fleet/onHosts";
import { type Progress } from "../fleet/progress";
import { until } from "../fleet/until";
import { PYTHON_MOUNT } from "../hosts/container";
import { type HostFile } from "../hosts/files";
import { homeOf, isAlive, type Machine } from "../hosts/machine";
import { ARCHIVE_ENTRY, macInUse } from "./mac";
import { launchAgent, loadAgent, managerOf, script, SETTINGS, unit } from "./managers";
import { joinByHand, type OwnDevices } from "./tailnet";

const START_SECONDS = 600;
const FIRST_ROUND_SECONDS = 120;
const MAC_USER_ID = 501;
const MODEL = "models/canonical_square19_4p.pth";
/** The team's loop kills a daemon with fewer than three peers, so a smaller fleet could not run it. */
const HOSTS_FOR_LOOP = 4;
/** The team writes its inventory on the laptop, so that entry has no address at which others could log in. */
const LAPTOP_ENTRY = { ssh_host: "localhost", p2p_public_host: null, role: "coordinator" };

/**
 * Starts a daemon on every host that the inventory deploys, and returns once all answer.
 * @throws LabError "failed"
 */
export async function startOldFleet(lab: Lab, progress: Progress): Promise<void> {
  const { step } = progress;
  const read = (): string => readFileSync(lab.inventory, "utf8");
  const plan = loadInventory(read(), lab.inventory).plan as FleetPlan;
  const hosts = lab.machines.filter(
    (one) => isAlive(one) && plan.hosts.get(one.name)?.action === "deploy",
  );
  const devices: OwnDevices = lab.tailnet()
    ? await joinByHand(lab, hosts, plan, progress)
    : new Map();
  const entryOf = (name: string) => {
    const { laptop, archive } = hosts.find((one) => one.name === name) ?? {};
    return { ...(laptop && LAPTOP_ENTRY), ...(archive && ARCHIVE_ENTRY) };
  };
  writeFileSync(lab.inventory, withLabValues(read(), entryOf));
  const copy =
    inventoryCopy(read(), plan, { copy: "whole", isForwarded: false, hasTransfers: false }) ?? "";
  const start = async (machine: Machine): Promise<void> => {
    const { name, user, checkout, kind } = machine;
    const manager = managerOf(machine, hosts);
    const isLeader = name === plan.coordinator;
    const hasLoop = isLeader && ["systemd", "mac"].includes(kind) && hosts.length >= HOSTS_FOR_LOOP;
    const files = [
      ...manager.files,
      ...deployerFiles(lab),
      ...(["bare", "supervisord"].includes(kind) ? [{ path: "/.dockerenv", content: "" }] : []),
      ...(isLeader ? [] : keyFiles(lab, machine)),
      settingsOf(lab, machine, plan, manager.isNamed || isLeader, devices),
      { path: `${checkout}/config/distributed_hosts.yaml`, content: copy },
      ...(hasLoop ? [loopJob(lab, machine)] : []),
    ];
    const lines = [
      ...files.map(writing),
      `cd ${shellWord(checkout ?? ".")}; mkdir -p data/training models; touch .env.local`,
      ...wear(name, hosts, plan),
      `chown -R ${user}: ${homeOf(user)}/.ssh .env.local config data models`,
      // The real loop pushes the inventory with rsync, which keeps the user ID of the leader's Mac.
      ...(user === "root" && !isLeader
        ? [`chown ${MAC_USER_ID} config/distributed_hosts.yaml`]
        : []),
      `${manager.start} < /dev/null`,
      ...(hasLoop
        ? [
            kind === "mac"
              ? loadAgent(user, "master-loop")
              : "systemctl enable --quiet --now master-loop",
          ]
        : []),
    ];
    const { code, stderr } = await lab.ssh(name, "sudo -H bash -e", { input: lines.join("\n") });
    const answers =
      code === 0 &&
      (await until(() => request(lab, machine, "/health"), START_SECONDS * 1000, 1000));
    if (!answers) throw new LabError("failed", `${name}: the old daemon does not start. ${stderr}`);
    step(
      `${name}: its daemon is run by ${manager.summary}${machine.laptop ? "; it is a laptop, which runs skip" : ""}`,
    );
  };
  await Promise.all(hosts.map(start));
  const leader = hosts.find(({ name }) => name === plan.coordinator);
  if (leader) await armDeployer(lab, leader);
  // This comes last, because the steps above need sudo without a password.
  for (const mac of hosts.filter(({ kind }) => kind === "mac")) await finishMac(lab, mac);
}

async function finishMac(lab: Lab, mac: Machine): Promise<void> {
  const { files, commands } = macInUse(mac, pythonOf(lab));
  const input = [...files.map(writing), `cd ${shellWord(mac.checkout ?? ".")}`, ...commands].join(
    "\n",
  );
  const { code, stderr } = await lab.ssh(mac.name, "sudo -H bash -e", { input });
  if (code !== 0) throw new LabError("failed", `${mac.name}: cannot set the Mac up. ${stderr}`);
}

/** Returns the commands that make the following voters call themselves unhealthy, and give one worker a newer model. */
function wear(
  name: string,
  hosts: readonly Machine[],
  { coordinator, voters }: FleetPlan,
): string[] {
  if (name === coordinator) return [`echo older > ${MODEL}`, `touch -t 202601010000 ${MODEL}`];
  if (voters.declared.includes(name)) return ["echo RINGRIFT_STANDIN_HEALTHY=false >> .env.local"];
  const worker = hosts.find((one) => ![coordinator, ...voters.declared].includes(one.name));
  return name === worker?.name ? [`echo newer > ${MODEL}`] : [];
}

/** Gives the leader its key after its deployer's first round, so that the lab begins between two rounds of kills. */
async function armDeployer(lab: Lab, leader: Machine): Promise<void> {
  const asRoot = (...lines: string[]) =>
    lab.ssh(leader.name, "sudo -H bash -e", { input: lines.join("\n") });
  const logs = `cat ${shellWord(leader.checkout ?? ".")}/logs/*.log || true; journalctl -u ringrift-p2p`;
  const hasEnded = async () => (await asRoot(`(${logs}) | grep -q 'P2P COVERAGE'`)).code === 0;
  await until(hasEnded, FIRST_ROUND_SECONDS * 1000, 1000);
  const { code, stderr } = await asRoot(
    ...keyFiles(lab, leader).map(writing),
    `chown -R ${leader.user}: ${homeOf(leader.user)}/.ssh`,
  );
  if (code !== 0) throw new LabError("failed", `${leader.name}: cannot write its key. ${stderr}`);
}

function writing({ path, content, mode = 0o644 }: HostFile): string {
  const [folder, file] = [dirname(path), path].map(shellWord);
  const data = Buffer.from(content).toString("base64");
  return `mkdir -p ${folder}; echo ${data} | base64 -d > ${file}; chmod ${mode.toString(8)} ${file}`;
}

const pythonOf = ({ record }: Lab): string =>
  record.python ? `${PYTHON_MOUNT}/bin/python` : "/usr/bin/python3";

function settingsOf(
  lab: Lab,
  machine: Machine,
  plan: FleetPlan,
  isNamed: boolean,
  devices: OwnDevices,
): HostFile {
  const addressOf = ({ name, address }: Machine): string => devices.get(name)?.address ?? address;
  const proxy = devices.get(machine.name)?.proxy;
  const voters = lab.machines.filter(({ name }) => plan.voters.declared.includes(name));
  const variables = {
    CODE: machine.checkout ?? "",
    PYTHONPATH: machine.checkout ?? "",
    PYTHON: pythonOf(lab),
    ADDRESS: addressOf(machine),
    SEEDS: voters.map((voter) => `${addressOf(voter)}:${voter.port}`).join(","),
    RINGRIFT_P2P_VOTERS: plan.voters.declared.join(","),
    RINGRIFT_IS_COORDINATOR: String(machine.name === plan.coordinator || machine.laptop === true),
    ...(proxy && { RINGRIFT_SOCKS_PROXY: proxy }),
    ...(isNamed && { OLD_ID: machine.name }),
  };
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${shellWord(value)}\n`);
  return { path: SETTINGS, content: lines.join("") };
}

/** Returns the key with which daemons copy files, and with which the leader logs in to replace them. */
function keyFiles(lab: Lab, { user }: Machine): HostFile[] {
  const content = readFileSync(lab.directory.operatorKey(), "utf8");
  return ["root", user].map((one) => ({
    path: `${homeOf(one)}/.ssh/id_cluster`,
    content,
    mode: 0o600,
  }));
}

/** Returns the settings of those logins, and the two commands with which the leader replaces a daemon. */
function deployerFiles(lab: Lab): HostFile[] {
  return [
    {
      path: "/etc/ssh/ssh_config.d/team.conf",
      content: "IdentityFile ~/.ssh/id_cluster\nStrictHostKeyChecking no\n",
    },
    script("/usr/local/bin/python", `exec ${pythonOf(lab)} "$@"`),
    script(
      "/usr/local/bin/fuser",
      "# Only `fuser -k PORT/tcp`.",
      'ss -Hltnp "sport = :${2%/tcp}" | grep -oP "pid=\\K\\d+" | xargs -r kill -KILL',
    ),
  ];
}

function loopJob(lab: Lab, { kind, user, checkout }: Machine): HostFile {
  const command = `cd ${checkout}; PYTHONPATH=. exec ${pythonOf(lab)} scripts/master_loop.py`;
  if (kind === "mac") return launchAgent(user, "master-loop", "/bin/sh", "-c", command);
  return unit(
    "master-loop",
    "# The loop queues work at p2p_orchestrator.py.",
    `User=${user}`,
    `WorkingDirectory=${checkout}`,
    "Environment=PYTHONPATH=.",
    `ExecStart=${pythonOf(lab)} scripts/master_loop.py`,
  );
}
