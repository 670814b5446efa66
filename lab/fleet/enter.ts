/** Which namespaces of the lab a command enters; see enterLab. */
export type LabView = "network" | "inside";

/**
 * The command line that runs a command in a lab. `network`: the machine's own files and processes with the lab's
 * network; for the program, the engine and ssh. `inside`: also the lab's mounts and processes; for creating and
 * changing hosts. `ip netns exec` would remount /sys, which hides the control groups from systemd-nspawn.
 * @param init process ID of the lab's first process
 */
export function enterLab(init: number, view: LabView, argv: readonly string[]): string[] {
  const ns = `/proc/${init}/ns`;
  const inside = [`--mount=${ns}/mnt`, `--pid=${ns}/pid_for_children`];
  return ["nsenter", ...(view === "inside" ? inside : []), `--net=${ns}/net`, "--", ...argv];
}

/** Gives a command the /sys of the network that it runs in, where tailscaled looks for its device. */
export function withOwnSys(argv: readonly string[]): string[] {
  const script = 'mount -t sysfs sysfs /sys && exec "$@"';
  return ["unshare", "--mount", "--propagation=slave", "sh", "-c", script, "sh", ...argv];
}

/** The command line that runs a command on a host without its network and sshd. */
export function enterHost(init: number, leader: number, argv: readonly string[]): string[] {
  // `leader` is a process ID in the lab's process namespace, so the path goes through the lab's own /proc.
  const ns = `/proc/${init}/root/proc/${leader}/ns`;
  const names = { mount: "mnt", uts: "uts", ipc: "ipc", net: "net", pid: "pid_for_children" };
  const flags = Object.entries(names).map(([flag, file]) => `--${flag}=${ns}/${file}`);
  const env = ["env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"];
  return ["nsenter", ...flags, "--", ...env, "HOME=/root", "LANG=C.UTF-8", ...argv];
}
