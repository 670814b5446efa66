/** Gives a Mac in use its archive, the programs that restart its loop, and its sudo password. Pure. */

import { LOOP_GUARDS } from "../../components/ringrift/loopGuards";
import { shellWord } from "../../hosts/shellWord";
import { type HostFile } from "../hosts/files";
import { type Machine } from "../hosts/machine";
import { launchAgent, loadAgent, script } from "./managers";

const VOLUME = "/Volumes/Data";
const SENTINEL = "/usr/local/bin/ringrift_sentinel";
const WATCHDOG = "scripts/master_loop_watchdog.py";
const KINDS = ["games", "models", "training_data", "checkpoints", "logs", "sync_incoming"];

/** The inventory's entry of a Mac with an archive has these keys. */
export const ARCHIVE_ENTRY = {
  storage_paths: Object.fromEntries(KINDS.map((kind) => [kind, `${VOLUME}/${kind}`])),
};

/** Returns the files, and the commands that root runs in the checkout. */
export function macInUse(
  { user, checkout, archive, watchdog, password }: Machine,
  python: string,
): { readonly files: HostFile[]; readonly commands: string[] } {
  // Without these, the loop would keep killing a daemon that has fewer than three peers.
  const guards = Object.entries(LOOP_GUARDS["replace the daemon"]).map((pair) => pair.join("="));
  const start = `cd ${checkout}; ${guards.join(" ")} exec ${python} ${WATCHDOG}`;
  const restarters = [
    launchAgent(user, "master-loop-watchdog", "/bin/sh", "-c", start),
    launchAgent(user, "sentinel", SENTINEL),
    script(
      SENTINEL,
      // Job control gives the watchdog a process group of its own, so that it outlives the sentinel.
      "set -m",
      "while sleep 10; do",
      `  ps -axo command= | grep -q '[m]aster_loop_watchdog' || { (${start}) & }`,
      "done",
    ),
  ];
  const mount = [
    `mkdir ${VOLUME}; mount -t tmpfs archive ${VOLUME}`,
    `mkdir -p data/selfplay ${VOLUME}/{p2p_gpu,${KINDS.join()}}`,
    `ln -s ${VOLUME}/p2p_gpu data/selfplay/; chown -R ${user}: data ${VOLUME}`,
    "echo /bin/sh > /private/full-disk-access",
  ];
  const lock = [
    `echo ${shellWord(`${user}:${password}`)} | chpasswd`,
    `echo '${user} ALL=(ALL) ALL' > /etc/sudoers.d/90-${user}`,
  ];
  return {
    files: watchdog ? restarters : [],
    commands: [
      ...(archive ? mount : []),
      ...(watchdog ? ["master-loop-watchdog", "sentinel"].map((job) => loadAgent(user, job)) : []),
      ...(password === undefined ? [] : lock),
    ],
  };
}
