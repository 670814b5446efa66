/**
 * Fetches one file of random bytes between two lab hosts, through the forwarders' direct path and by plain rsync over
 * SSH, in turns. Needs root.
 *
 * npm run bench -- transfers [MEBIBYTES] [ROUNDS]   defaults: 1024, 3
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TRANSFER_SSH } from "../../components/features/copies/transfers/part";
import { loopbackAddress, hashNumber } from "../../hosts/plan/number";
import { LabFleet } from "../e2e/labFleet";
import { smallLab } from "../e2e/smallLab";
import { median } from "./median";

const HOSTS = ["h1", "h2"];
const MODEL = "/root/ringrift/ai-service/models/bench.pth";
const TOOLS = {
  "plain SSH": `-e 'ssh -i /root/bench-key -o StrictHostKeyChecking=no' 10.77.0.12`,
  forwarders: `-e ${TRANSFER_SSH} ${loopbackAddress(hashNumber("h2"))}`,
};

async function prepare(fleet: LabFleet, mebibytes: number): Promise<void> {
  await fleet.mustUp();
  await fleet.on("h2", `head -c ${mebibytes}M /dev/urandom > ${MODEL}`);
  const key = await fleet.on("h1", "ssh-keygen -qN '' -t ed25519 -f bench-key; cat bench-key.pub");
  await fleet.on("h2", `echo '${key}' >> .ssh/authorized_keys`);
}

/** @returns seconds, as measured on the host @throws if the copy differs */
async function fetchOnce(fleet: LabFleet, source: string, checksum: string): Promise<number> {
  const timed = `TIMEFORMAT=%R; { time rsync -az ${source}:${MODEL} copy 2> /dev/null; } 2>&1`;
  const seconds = Number(await fleet.on("h1", `rm -f copy; ${timed}`));
  if ((await fleet.on("h1", "cksum < copy")) !== checksum) throw new Error("the copy differs");
  return seconds;
}

async function peakMegabytes(fleet: LabFleet, host: string): Promise<string> {
  const pid = "$(systemctl show --value -p MainPID ringrift-p2p-forwarder)";
  const kibibytes = await fleet.on(host, `awk '/VmHWM/ { print $2 }' /proc/${pid}/status`);
  return ((Number(kibibytes) * 1024) / 1e6).toFixed(0);
}

async function measure(fleet: LabFleet, mebibytes: number, rounds: number): Promise<string[]> {
  const checksum = await fleet.on("h2", `cksum < ${MODEL}`);
  const tools = Object.entries(TOOLS).map(([name, source]) => ({
    name,
    source,
    times: [] as number[],
  }));
  for (let round = 0; round < rounds; round++)
    for (const { source, times } of tools) times.push(await fetchOnce(fleet, source, checksum));
  const [plain = 0, ours = 0] = tools.map(({ times }) => median(times));
  return [
    ...tools.map(({ name, times }) => `${name}: ${mebibytes} MiB in ${times.join(", ")} s`),
    `speed beside plain SSH, by medians: ${(plain / ours).toFixed(2)}`,
    `peak memory of the forwarders: ${await peakMegabytes(fleet, "h2")} MB sending, ${await peakMegabytes(fleet, "h1")} MB receiving`,
  ];
}

async function main(): Promise<void> {
  const [mebibytes = 1024, rounds = 3] = process.argv.slice(2).map(Number);
  const folder = mkdtempSync(join(tmpdir(), "bench-transfers-"));
  const files = smallLab(folder, { hosts: HOSTS, voters: ["h1"] });
  const fleet = await LabFleet.up({ ...files, diskSize: mebibytes + 768 });
  try {
    await prepare(fleet, mebibytes);
    process.stdout.write(`${(await measure(fleet, mebibytes, rounds)).join("\n")}\n`);
  } finally {
    await fleet.lab.down();
    rmSync(folder, { recursive: true });
  }
}

void main();
