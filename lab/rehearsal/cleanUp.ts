/** Fills the disks of the leader and the standby, waits for the daemon's own clean-up, and checks their data. */

import { enterLab } from "../fleet/enter";
import { type Lab } from "../fleet/lab";
import { LabError } from "../fleet/labError";
import { inCheckout } from "../fleet/onHosts";
import { DISK_SIZE } from "../fleet/options";
import { runChecked } from "../fleet/run";
import { until } from "../fleet/until";
import { hostPaths } from "../hosts/container";
import { LEADER, STANDBY } from "./hosts";
import { type Verdict } from "./links";

const HOSTS = [LEADER, STANDBY];

/** What has to survive, as patterns for the shell. */
const DATA = {
  ratings: "data/unified_elo.db",
  queue: "data/work_queue.db",
  "canonical games": "data/games/canonical_*.db",
  "training files": "data/training/*_[234]p.npz",
  "the standby's copy":
    "data/standby/manifest.json data/standby/latest/*/*.db data/standby/latest/*/*.pth",
  "the marker": "data/.p2p-marker",
};
/** The programs make most of their files again, but not this one. It shows whether the folder was removed. */
const WITNESS = "data/rehearsal-witness";
/** The loop makes no canonical games in so short a time, so a copy of the round's games stands for them. */
const GAMES = "data/games/canonical_rehearsal.db";
/** Only a clean-up that really deletes takes this old log away. */
const OLD_LOG = "logs/rehearsal-old.log";
const PLANT = `mkdir -p logs data/games && touch ${WITNESS} && touch -d '4 days ago' ${OLD_LOG} &&
find data -name games.db -exec cp {} ${GAMES} ';' -quit`;
const HAS_CLEANED = `[ ! -e ${OLD_LOG} ] && ! grep -qsa 'disk_monitor[.]py' /proc/[0-9]*/cmdline`;

/** A lab's disk takes memory, so it is first shrunk to about 1 GiB more than it holds. The arguments are the disk and a percentage. */
const FILL = `used=$(df --output=used -B1 "$1" | tail -n 1)
size=$((used * 100 / $2 + (1 << 30)))
mount -o remount,size=$size "$1"
fallocate -l $((size * $2 / 100 - used)) "$1/ballast"`;
const FREE = 'rm -f "$1/ballast"; mount -o remount,size=$2m "$1"';

async function onDisks(lab: Lab, script: string, argument: number): Promise<void> {
  for (const host of HOSTS) {
    const { disk } = hostPaths(lab.directory.path, host);
    const argv = ["sh", "-euc", script, "sh", disk, String(argument)];
    await runChecked(`${host}: resize the disk`, enterLab(lab.init, "inside", argv));
  }
}

/** Returns the hosts on which a script fails. */
async function failingHosts(lab: Lab, script: string): Promise<string[]> {
  const outputs = await Promise.all(
    HOSTS.map((host) => inCheckout(lab, lab.machine(host), script)),
  );
  return HOSTS.filter((_, at) => outputs[at] === null);
}

/** Returns the kind of each file of `DATA` that exists, by a name such as `data/work_queue.db on hub-1`. */
async function listData(lab: Lab): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  for (const host of HOSTS)
    for (const [kind, patterns] of Object.entries(DATA)) {
      const paths = await inCheckout(lab, lab.machine(host), `ls -d ${patterns}; true`);
      for (const path of paths?.match(/.+/g) ?? []) files.set(`${path} on ${host}`, kind);
    }
  return files;
}

/** Returns the hosts on which no clean-up has finished in time. */
async function awaitCleanUp(lab: Lab, seconds: number): Promise<string[]> {
  let pending = HOSTS;
  const haveCleaned = async (): Promise<boolean> => {
    const busy = await failingHosts(lab, HAS_CLEANED);
    pending = pending.filter((host) => busy.includes(host));
    return pending.length === 0;
  };
  await until(haveCleaned, seconds * 1000, 1000);
  return pending;
}

/** Runs the check, and gives the disks their room back. @throws LabError if they cannot be filled */
export async function survivesCleanUp(
  lab: Lab,
  percent: number,
  seconds: number,
): Promise<Verdict> {
  const [unready] = await failingHosts(lab, PLANT);
  if (unready) throw new LabError("failed", `cannot write to the checkout of ${unready}`);
  const before = await listData(lab);
  const uncleaned = await onDisks(lab, FILL, percent)
    .then(() => awaitCleanUp(lab, seconds))
    .finally(() => onDisks(lab, FREE, lab.record.diskSize ?? DISK_SIZE));
  const after = await listData(lab);
  const emptied = await failingHosts(lab, `rm -f ${GAMES}; rm ${WITNESS}`);
  const lost =
    emptied.length > 0
      ? emptied.map((host) => `the data folder of ${host}`)
      : [...before.keys()].filter((file) => !after.has(file));
  if (lost.length > 0)
    return { state: "failed", text: `the clean-up at ${percent} % has deleted ${lost.join(", ")}` };
  if (uncleaned.length > 0)
    return {
      state: "failed",
      text: `no clean-up has run on ${uncleaned.join(", ")} at ${percent} %`,
    };
  const kinds = [...new Set(before.values())].join(", ");
  return {
    state: "ok",
    text: `${HOSTS.join(" and ")} cleaned up at ${percent} %, and kept ${kinds}`,
  };
}
