/** The lab's hosts: empty for a release to deploy on, or with the files that it left there. */

import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Lab } from "../../lab/fleet/lab";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { until } from "../../lab/fleet/until";
import { restartHost, rootFromOutside, stopHost } from "../../lab/hosts/boot";
import { homeOf } from "../../lab/hosts/machine";
import { smallLab } from "../e2e/smallLab";
import { testKey } from "./keys";
import { type Project } from "./releases";
import { find, type Part, restore } from "./stored";
import { type OnLab, type Workspace } from "./workspace";

/** With systemd as root and as ubuntu, with the image's supervisord, and with neither. */
const HOSTS = ["h1", "h4", "c1", "c2"];
/** The file that is written last on an empty host; everything newer is the release's. */
const MARK = "etc/ssh/ssh_host_ed25519_key.pub";
const STORED =
  /^(etc|opt|root|home|workspace|var\/lib\/systemd\/linger|var\/log\/ringrift-p2p)(\/|$)/;
/** Bytecode, which depends on the lab's Python; logs; and the daemon's own data. */
const NOT_STORED = [
  "*/__pycache__",
  "*/cache/pycache/*",
  "*/agent/*/code",
  "*/.cache",
  "*.log",
  "*.sock",
  "*.pid",
  // The hidden marker in `data` stays, or the leader would count as having lost its data.
  ...["data/[!.]*", "logs", "p2p_state"].map((name) => `*/ai-service/${name}`),
];

export async function bootLab(): Promise<OnLab> {
  const cli = await ensurePulumi(silent);
  const folder = mkdtempSync(join(tmpdir(), "compat-lab-"));
  try {
    const files = smallLab(folder, { hosts: HOSTS, voters: ["h1"] });
    return { cli, lab: await Lab.up({ id: `c${process.pid}`, ...files }) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Gives the project's hosts new disks, and switches the others off. */
export async function emptyHosts(lab: Lab, project: Project): Promise<void> {
  await resetHosts(lab, project, () => Promise.resolve());
}

/** Boots the project's hosts from what its release left on them, and waits for their daemons. */
export async function restoreHosts(lab: Lab, project: Project): Promise<void> {
  await resetHosts(lab, project, (host) => restore(project, host, rootFromOutside(lab, host)));
  const areUp = async () => !Object.values(await daemonStarts(lab, project)).includes(null);
  if (!(await until(areUp, 180_000, 500)))
    throw new Error(`${project.id}: the daemons do not start from the stored files`);
}

/** The hosts have just booted, and a forwarder learns of a peer's daemon only with its next probe. */
export async function waitForStatus(workspace: Workspace, project: Project): Promise<void> {
  const [first] = project.lab;
  if (first?.run.startsWith("fleet status"))
    await until(async () => (await workspace.run(first)).code === 0, 120_000, 1_000);
}

async function resetHosts(
  lab: Lab,
  project: Project,
  fill: (host: string) => Promise<unknown>,
): Promise<void> {
  await Promise.all(lab.machines.map((machine) => stopHost(lab, machine)));
  const reset = async (host: string) => {
    const machine = lab.machine(host);
    await lab.recreate(host);
    await stopHost(lab, machine);
    const root = rootFromOutside(lab, host);
    const keys = `${root}${homeOf(machine.user)}/.ssh/authorized_keys`;
    appendFileSync(keys, `${testKey("operator").public}\n`);
    // The real daemon takes up to minutes to stop, and so does its stand-in by default.
    writeFileSync(`${root}${machine.checkout}/.env.local`, "RINGRIFT_STANDIN_STOP_SECONDS=1\n");
    // With another ID the agent would take the disk for a copy.
    writeFileSync(
      `${root}/etc/machine-id`,
      `${Buffer.from(host).toString("hex").padStart(32, "0")}\n`,
    );
    writeFileSync(`${root}/etc/ssh/ssh_host_ed25519_key`, testKey(host).private);
    writeFileSync(`${root}/${MARK}`, `${testKey(host).public}\n`);
    await fill(host);
    await restartHost(lab, machine);
  };
  await Promise.all(project.hosts.map(reset));
}

/** The files that have changed on a host since `emptyHosts`. */
export async function hostToStore(lab: Lab, name: string): Promise<Part> {
  const root = rootFromOutside(lab, name);
  const changed = await find(root, NOT_STORED, "-cnewer", MARK);
  return { name, root, paths: changed.filter((path) => STORED.test(path)) };
}

/** When each daemon says that it started; null if it does not answer. */
export async function daemonStarts(
  lab: Lab,
  project: Project,
): Promise<Record<string, number | null>> {
  const ask = async (host: string) => {
    const url = "http://127.0.0.1:8770/status?no_cache=true";
    const { code, stdout } = await lab.inside(host, ["curl", "-sf", "-m", "60", url]);
    if (code !== 0) return [host, null] as const;
    const status = JSON.parse(stdout) as { stand_in_details: { started_at: number } };
    return [host, status.stand_in_details.started_at] as const;
  };
  return Object.fromEntries(await Promise.all(project.hosts.map(ask)));
}

/** Runs an action. @returns its result, and a fault for each daemon that was restarted meanwhile */
export async function watchingDaemons<T>(
  lab: Lab,
  project: Project,
  action: () => Promise<T>,
): Promise<[T, string[]]> {
  const before = await daemonStarts(lab, project);
  const result = await action();
  const after = await daemonStarts(lab, project);
  const restarted = project.hosts.filter(
    (host) => after[host] !== null && after[host] !== before[host],
  );
  return [result, restarted.map((host) => `restarts the daemon of ${host}`)];
}
