import { randomBytes } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { makeHostGroups } from "../fleet/cgroups";
import { enterHost, enterLab } from "../fleet/enter";
import { type KeyPair } from "../fleet/keys";
import { type LabDirectory, type LabRecord } from "../fleet/labDirectory";
import { LabError } from "../fleet/labError";
import { LAB_NET, NAT_GATEWAY, NAT_HOST } from "../fleet/network";
import { run, runChecked } from "../fleet/run";
import { until } from "../fleet/until";
import {
  containerName,
  hostPaths,
  linkName,
  mountScript,
  nspawnArgv,
  ownScript,
  startScript,
} from "./container";
import { type HostFile, hostFiles } from "./files";
import { gpuFiles } from "./gpu";
import { findLeader, hostListens, labProc, readPid } from "./leader";
import { isAlive, type Machine } from "./machine";
import { ownerEnvironment, ownerFiles } from "./owner";
import { certificateBundle } from "./trustStore";

/** Time limit in milliseconds that only a hang reaches, even if several labs share the machine. */
const BUSY = 180_000;
/** Milliseconds between two looks at a host's ports. For each, the kernel walks the whole machine's table of connections. */
const PORT_PAUSE = 200;
/** OpenSSH's default key exchange takes a quarter of a second of CPU time for each login. */
const QUICK_KEX = "KexAlgorithms=^curve25519-sha256";

/** A lab whose namespaces exist, as far as the code for hosts needs it. */
export interface LabHandle {
  readonly directory: LabDirectory;
  readonly record: LabRecord;
  /** Process ID of the lab's first process. */
  readonly init: number;
}

/** File with the process ID of a host's systemd-nspawn. */
function pidFile(lab: LabHandle, host: string): string {
  return lab.directory.file(`host-${host}.pid`);
}

/** The first process of a host, null while it is down. */
export function leaderOf(lab: LabHandle, host: string): number | null {
  return findLeader(lab.init, pidFile(lab, host));
}

/** The bridge's end of a host's link. */
export function linkOf(lab: LabHandle, machine: Machine): string {
  return linkName(containerOf(lab, machine));
}

function containerOf(lab: LabHandle, machine: Machine): string {
  const index = lab.record.machines.findIndex(({ name }) => name === machine.name);
  return containerName(lab.record.id, machine.name, index);
}

/** A host's root directory, seen from the machine. */
export function rootFromOutside(lab: LabHandle, host: string): string {
  return `/proc/${lab.init}/root${hostPaths(lab.directory.path, host).root}`;
}

function writeHostFile(root: string, file: HostFile): void {
  const path = root + file.path;
  const isPrivate = dirname(path).endsWith("/.ssh");
  mkdirSync(dirname(path), { recursive: true, mode: isPrivate ? 0o700 : 0o755 });
  writeFileSync(path, file.content);
  chmodSync(path, file.mode ?? 0o644);
}

export interface InstallArgs {
  readonly hostKeys: ReadonlyMap<string, KeyPair>;
  readonly operatorKey: string;
  /** Size of each host's disk in MiB. */
  readonly diskSize: number;
  /** Further files for every host; they replace existing ones. */
  readonly files: readonly HostFile[];
}

/** Creates the roots of all hosts without starting them. */
export async function installHosts(lab: LabHandle, args: InstallArgs): Promise<void> {
  const machines = lab.record.machines.filter(isAlive);
  const inside = (what: string, lines: string[]): Promise<string> =>
    runChecked(what, enterLab(lab.init, "inside", ["sh", "-eu"]), { input: lines.join("\n") });
  const paths = ({ name, volume }: Machine) => hostPaths(lab.directory.path, name, volume);
  const isStandIn = lab.record.checkout === undefined;
  const daemon = isStandIn ? join(projectRoot(), "lab", "daemon") : lab.directory.checkout();
  await inside(
    "mounting the hosts' roots",
    machines.map((m) => mountScript(m, paths(m), lab.record, args.diskSize, daemon)),
  );
  const sshClient = { path: "/etc/ssh/ssh_config.d/lab.conf", content: `${QUICK_KEX}\n` };
  const common = [certificateBundle(lab.record.base), sshClient, ...args.files];
  for (const machine of machines) {
    const hostKey = args.hostKeys.get(machine.name);
    if (hostKey === undefined) throw new Error(`no key for ${machine.name}`);
    const machineId = randomBytes(16).toString("hex");
    const files = hostFiles(machine, { hostKey, operatorKey: args.operatorKey, machineId });
    [...files, ...ownerFiles(machine), ...gpuFiles(machine), ...common].forEach((file) =>
      writeHostFile(rootFromOutside(lab, machine.name), file),
    );
  }
  await inside(
    "preparing the hosts' roots",
    machines.map((machine) => ownScript(machine, paths(machine))),
  );
}

/** Starts a host that is down, and returns once its first process runs. */
export async function startHost(lab: LabHandle, machine: Machine): Promise<number> {
  const { name } = machine;
  const groups = makeHostGroups(lab.record.id, name);
  const { root, volume } = hostPaths(lab.directory.path, name, machine.volume);
  const log = lab.directory.console(name);
  rmSync(pidFile(lab, name), { force: true });
  const container = containerOf(lab, machine);
  const [program = "", ...options] = nspawnArgv(
    machine,
    container,
    root,
    volume,
    lab.record.python,
  );
  const variables = Object.entries(ownerEnvironment(machine));
  const argv = [
    program,
    ...variables.map(([key, value]) => `--setenv=${key}=${value}`),
    ...options,
  ];
  const script = startScript(argv, groups, log, pidFile(lab, name));
  await runChecked(`${name}: start`, enterLab(lab.init, "inside", ["sh", "-c", script]));
  const leader = await until(() => leaderOf(lab, name), BUSY);
  if (leader === null) {
    const { stdout } = await run(["tail", "-n", "5", log]);
    throw new LabError("failed", `${name}: did not start\n${stdout}`);
  }
  if (machine.kind !== "systemd" && machine.kind !== "mac") await shareBootId(lab, machine, leader);
  // A container is not allowed to set its own address.
  if (machine.kind !== "systemd") await setAddress(lab, machine, leader);
  return leader;
}

/**
 * Uncovers the kernel's boot ID, which a Docker container shows and so keeps over a restart. systemd-nspawn has mounted
 * a new one by the time it starts the container's command, and that command waits for its address.
 */
async function shareBootId(lab: LabHandle, machine: Machine, leader: number): Promise<void> {
  const proc = `/proc/${lab.init}/root/proc/${leader}`;
  const script = `until [ -n "$(cat ${proc}/task/${leader}/children || echo ended)" ]; do sleep 0.02; done
nsenter --mount=${proc}/ns/mnt --pid=${proc}/ns/pid -- umount /proc/sys/kernel/random/boot_id`;
  await runChecked(`${machine.name}: boot ID`, ["sh", "-ec", script], { timeout: BUSY });
}

async function setAddress(lab: LabHandle, machine: Machine, leader: number): Promise<void> {
  const ns = `/proc/${lab.init}/root/proc/${leader}/ns/net`;
  const script = `until ip link show dev host0 > /dev/null 2>&1; do sleep 0.02; done
ip address replace ${machine.nat ? `${NAT_HOST}/24` : `${machine.address}/16`} dev host0
ip link set host0 up
${machine.nat ? `ip route replace ${LAB_NET} via ${NAT_GATEWAY}` : ""}`;
  await runChecked(
    `${machine.name}: address`,
    ["nsenter", `--net=${ns}`, "--", "sh", "-ec", script],
    {
      timeout: BUSY,
    },
  );
}

/** The command line that runs a command on a host over SSH. */
export function sshArgv(
  lab: LabHandle,
  host: string,
  command: readonly string[],
  flags: readonly string[] = [],
): string[] {
  const quick = ["-o", QUICK_KEX];
  const ssh = ["ssh", "-F", lab.directory.sshConfig(), ...quick, ...flags, host, ...command];
  return enterLab(lab.init, "network", ssh);
}

/**
 * Waits until a host accepts logins.
 * @param deadline milliseconds
 * @throws LabError "failed" with the end of the host's console
 */
export async function waitForLogin(
  lab: LabHandle,
  machine: Machine,
  deadline = BUSY,
): Promise<void> {
  const { name } = machine;
  const end = performance.now() + deadline;
  // Polls the port from outside, which is cheap, and tries a handshake only once sshd listens.
  await until(
    () => {
      const leader = leaderOf(lab, name);
      if (leader === null || !hostListens(lab.init, leader, 22)) return false;
      return !existsSync(`/proc/${lab.init}/root/proc/${leader}/root/run/nologin`);
    },
    deadline,
    PORT_PAUSE,
  );
  let last = "sshd does not listen";
  const login = await until(
    async () => {
      const { code, stderr } = await run(sshArgv(lab, name, ["true"]), { timeout: 60_000 });
      last = stderr.trim();
      return code === 0;
    },
    Math.max(0, end - performance.now()),
    200,
  );
  if (login) return;
  const { stdout } = await run(["tail", "-n", "5", lab.directory.console(name)]);
  throw new LabError("failed", `${name}: no login within ${deadline / 1000} s: ${last}\n${stdout}`);
}

/**
 * The command line that runs a command on a host as root without network and sshd.
 * @throws LabError "state" while the host is down
 */
export function insideHost(lab: LabHandle, host: string, argv: readonly string[]): string[] {
  const leader = leaderOf(lab, host);
  if (leader === null) throw new LabError("state", `${host} is not running`);
  return enterHost(lab.init, leader, argv);
}

/** Kills a host's first process, and returns once the whole host is gone. */
export async function stopHost(lab: LabHandle, machine: Machine): Promise<void> {
  const nspawn = readPid(pidFile(lab, machine.name));
  const leader = leaderOf(lab, machine.name);
  if (leader === null || nspawn === null) return;
  const kill = ["kill", "-KILL", String(leader)];
  await runChecked(`${machine.name}: kill`, enterLab(lab.init, "inside", kill));
  const gone = await until(() => !existsSync(`${labProc(lab.init)}/${nspawn}`), BUSY);
  if (!gone) throw new LabError("failed", `${machine.name}: does not end`);
}

/** Reboots a machine, or kills and starts a container; returns once its sshd listens again. */
export async function restartHost(lab: LabHandle, machine: Machine): Promise<void> {
  const { name } = machine;
  const before = leaderOf(lab, name);
  if (before !== null && machine.kind === "systemd") {
    await runChecked(`${name}: reboot`, insideHost(lab, name, ["systemctl", "reboot"]));
    // It first stops its services, each within its own time limit.
    const again = await until(() => {
      const leader = leaderOf(lab, name);
      return leader !== null && leader !== before;
    }, 2 * BUSY);
    if (!again) throw new LabError("failed", `${name}: did not come back from its reboot`);
  } else {
    await stopHost(lab, machine);
    await startHost(lab, machine);
  }
  const listens = await until(
    () => {
      const leader = leaderOf(lab, name);
      return leader !== null && hostListens(lab.init, leader, 22);
    },
    BUSY,
    PORT_PAUSE,
  );
  if (!listens) throw new LabError("failed", `${name}: runs again, but its sshd does not listen`);
}
