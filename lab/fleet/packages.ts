import { LIBRARIES, requirementOf } from "../../components/features/relay/libraries";

/** Debian packages that the machine needs, by a command that each one provides. */
export const MACHINE_PACKAGES: Readonly<Record<string, string>> = {
  "systemd-nspawn": "systemd-container",
  mmdebstrap: "mmdebstrap",
  ssh: "openssh-client",
  ip: "iproute2",
  nsenter: "util-linux",
  git: "git",
  openssl: "openssl",
  "/usr/lib/python3/dist-packages/pip": "python3-pip",
};

/** Packages in every host's root. Those that the product installs itself (lsof, psutil…) are left out. */
export const BASE_PACKAGES: readonly string[] = [
  "systemd",
  "systemd-sysv",
  // As on every Debian machine. It does not run in a container, so the lab's hosts keep this machine's clock.
  "systemd-timesyncd",
  "dbus",
  "openssh-server",
  "iproute2",
  "iptables",
  "nftables",
  "python3",
  "python3-venv",
  "sudo",
  "supervisor",
  "ca-certificates",
  "procps",
  "curl",
  "cron",
  "kmod",
];

/**
 * Packages that hosts can install with apt, from the lab's repository, with their dependencies. Tests rely on
 * libpam-systemd, which comes with firewalld.
 */
export const REPOSITORY_PACKAGES: readonly string[] = [
  "lsof",
  "logrotate",
  "python3-pip",
  "python3-psutil",
  "python3-yaml",
  "git",
  "rsync",
  // Firewalls of other tools, for tests of coexistence.
  "ufw",
  "firewalld",
];

/**
 * The daemon's Python packages. Hosts with `modules: true` have them from the start; the product installs them on the
 * others.
 */
export const MODULES: readonly string[] = [
  "psutil",
  "pyyaml",
  "aiohttp",
  "pydantic",
  "aiohttp-socks",
  "sdnotify",
];

/** Packages that hosts can install with pip, from the lab's index, with their dependencies. */
export const WHEELS: readonly string[] = [
  "psutil",
  "pyyaml",
  "aiohttp",
  "pydantic",
  "aiohttp-socks",
  "sdnotify",
  "prometheus_client",
  "supervisor",
  "pip",
  "setuptools",
  "wheel",
  ...Object.values(LIBRARIES).flat().map(requirementOf),
];
