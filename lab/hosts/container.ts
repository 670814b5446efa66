import { type LabCache } from "../fleet/cache";
import { type SharedPython } from "../fleet/sharedPython";
import { applesAccounts, applesShell } from "../mac/files";
import { bridgeOf, groupOf, type Machine } from "./machine";

/** Paths of one host within the lab's mount namespace. */
export interface HostPaths {
  /** The size-limited file system with the host's own files. */
  readonly disk: string;
  /** The host's root directory. */
  readonly root: string;
  /** The volume, mounted at /workspace, which survives a new disk; only for hosts with a volume. */
  readonly volume: string;
}

const VOLUME = "/workspace";

/** Where the hosts see the environment of `--python`. Its own path may be below a home that their users cannot enter. */
export const PYTHON_MOUNT = "/opt/lab-python";

/**
 * @param run the lab's run directory
 * @param shared value of `Machine.volume`
 */
export function hostPaths(run: string, host: string, shared: Machine["volume"] = true): HostPaths {
  const at = `${run}/hosts/${host}`;
  const volume = typeof shared === "string" ? `${run}/volumes/${shared}` : `${at}/volume`;
  return { disk: `${at}/disk`, root: `${at}/root`, volume };
}

/**
 * A machine's name for systemd-nspawn. The host's end of its link is named `vb-` and this name, and interface names
 * have at most 15 characters. systemd-nspawn would hash longer ones, so such hosts are numbered.
 */
export function containerName(lab: string, host: string, index: number): string {
  const readable = `${lab}-${host}`;
  return readable.length <= 12 && /^[a-z0-9-]+$/.test(readable) ? readable : `${lab}-${index}`;
}

/** The bridge's end of a host's link. */
export function linkName(container: string): string {
  return `vb-${container}`;
}

/** Capabilities that rented containers lack: changing the network, mounting, raw sockets. */
const CONTAINER_DROPS = ["CAP_NET_ADMIN", "CAP_SYS_ADMIN", "CAP_NET_RAW"];
/** Those that a container with access to its network has. */
const NETWORK_RIGHTS = ["CAP_NET_ADMIN", "CAP_NET_RAW"];

function dropsOf({ netAdmin }: Machine): string[] {
  return CONTAINER_DROPS.filter((right) => !netAdmin || !NETWORK_RIGHTS.includes(right));
}

function pythonMounts({ folder, base }: SharedPython): string[] {
  const escaped = (path: string): string => path.replace(/[\\:]/g, "\\$&");
  const mounts = [`${escaped(folder)}:${PYTHON_MOUNT}`, ...(base ? [escaped(base)] : [])];
  return mounts.map((mount) => `--bind-ro=${mount}`);
}

/**
 * The systemd-nspawn command line of a host.
 * @param volume directory that is mounted at /workspace on a host with `volume: true`
 */
export function nspawnArgv(
  machine: Machine,
  container: string,
  root: string,
  volume = "",
  python?: SharedPython,
): string[] {
  const common = [
    "systemd-nspawn",
    "--quiet",
    `--directory=${root}`,
    `--machine=${container}`,
    `--hostname=${machine.name}`,
    // Does not use the machine's service manager, which may be missing.
    "--register=no",
    "--keep-unit",
    "--resolv-conf=off",
    "--timezone=off",
    "--link-journal=no",
    `--network-bridge=${bridgeOf(machine)}`,
    "--console=pipe",
    ...(machine.volume ? [`--bind=${volume}:${VOLUME}`] : []),
    ...(python ? pythonMounts(python) : []),
  ];
  if (machine.kind === "systemd") {
    // systemd-nspawn always creates the device. This replaces it with one that does not work.
    const tun = machine.tun ? "/dev/net/tun" : "/dev/null:/dev/net/tun";
    return [...common, `--bind=${tun}`, "--capability=CAP_NET_ADMIN,CAP_NET_RAW", "--boot"];
  }
  const isMac = machine.kind === "mac";
  return [
    ...common,
    ...(machine.netAdmin || isMac ? [`--capability=${NETWORK_RIGHTS.join(",")}`] : []),
    ...(isMac ? [] : [`--drop-capability=${dropsOf(machine).join(",")}`]),
    "--as-pid2",
    "--",
    "/usr/local/sbin/container-start",
  ];
}

function quote(word: string): string {
  return `'${word.replace(/'/g, `'\\''`)}'`;
}

/**
 * The script, run in the lab, that mounts a host's disk and root. The host's user and checkout are created with the
 * root's own tools.
 * @param cache the root file system that all hosts share
 * @param size of the disk in MiB
 * @param daemon directory that is copied as the checkout
 */
export function mountScript(
  machine: Machine,
  paths: HostPaths,
  cache: Pick<LabCache, "base" | "modules">,
  size: number,
  daemon: string,
): string {
  const [disk, root] = [quote(paths.disk), quote(paths.root)];
  const { user, checkout } = machine;
  const isMac = machine.kind === "mac";
  const lower = [...(machine.modules || isMac ? [cache.modules] : []), `${cache.base}/root`]
    .map(quote)
    .join(":");
  const lines = [
    `mkdir -p ${disk} ${root}`,
    `mount -t tmpfs -o mode=755,size=${size}m fleet-lab-disk ${disk}`,
    `mkdir ${disk}/upper ${disk}/work`,
    `mount -t overlay -o lowerdir=${lower},upperdir=${disk}/upper,workdir=${disk}/work overlay ${root}`,
  ];
  if (isMac) {
    lines.push(`ln -s home ${root}/Users`, `ln -s ../root ${root}/var/root`);
    lines.push(...applesAccounts(root));
    const shell = applesShell();
    if (shell) lines.push(`install ${quote(shell)} ${root}/usr/bin/sh`);
    // Apple's developer tools bring git.
    for (const name of ["git", "libcurl3-gnutls"])
      lines.push(
        `dpkg-deb --fsys-tarfile ${quote(cache.base)}/debs/${name}_*.deb | tar -x -C ${root} ./usr`,
      );
  }
  const ids = isMac ? " -K UID_MIN=501 -u 501 -g staff" : "";
  if (user !== "root") lines.push(`chroot ${root} useradd${ids} -m -s /bin/bash ${quote(user)}`);
  if (machine.volume) {
    const volume = quote(paths.volume);
    lines.push(`mkdir -p ${volume}`);
    // A new disk may be created beside an existing volume.
    lines.push(
      `mountpoint -q ${volume} || mount -t tmpfs -o mode=755,size=${size}m fleet-lab-volume ${volume}`,
    );
  }
  if (checkout !== null) {
    const isOnVolume = machine.volume && checkout.startsWith(`${VOLUME}/`);
    const target = isOnVolume
      ? quote(paths.volume + checkout.slice(VOLUME.length))
      : `${root}${quote(checkout)}`;
    lines.push(`mkdir -p ${target}`, `cp -R ${quote(daemon)}/. ${target}/`);
  }
  return lines.join("\n");
}

/** The script, run in the lab, that gives the checkout and the home directory to the host's user. */
export function ownScript(machine: Machine, paths: HostPaths): string {
  const { user, checkout } = machine;
  const lines: string[] = [];
  if (machine.venv && checkout !== null) {
    lines.push(
      `chroot ${quote(paths.root)} python3 -m venv --without-pip ${quote(`${checkout}/venv`)}`,
    );
  }
  if (user !== "root") {
    const own = [`/home/${user}`, ...(checkout === null ? [] : [checkout])].map(quote).join(" ");
    lines.push(
      `chroot ${quote(paths.root)} chown -R ${quote(`${user}:${groupOf(machine)}`)} ${own}`,
    );
  }
  return lines.join("\n");
}

/** Exit code of systemd-nspawn when the host asks for a reboot. */
const REBOOT = 133;

/**
 * The script, run in the lab, that starts a host in its own control groups, again after each reboot, as a child of the
 * lab's first process.
 * @param groups the host's control groups
 * @param log file for the host's console output
 * @param pidFile file for the process ID of systemd-nspawn
 */
export function startScript(
  argv: readonly string[],
  groups: readonly string[],
  log: string,
  pidFile: string,
): string {
  const join = groups.map((group) => `echo 0 > ${quote(`${group}/cgroup.procs`)}`).join("\n  ");
  const loop = `while :; do
  (
  ${join}
  exec ${argv.map(quote).join(" ")}
  ) &
  echo $! > ${quote(pidFile)}
  wait $!
  [ $? -eq ${REBOOT} ] || exit
done`;
  return `exec setsid -f sh -c ${quote(loop)} >> ${quote(log)} 2>&1 < /dev/null`;
}
