/**
 * Measures on a lab what an `up` without changes costs beyond its probe, what dead hosts add to a rollout, and what the
 * exporter uses.
 *
 * npm run bench -- overhead
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LabFleet } from "../e2e/labFleet";
import { monitoringLab } from "../e2e/monitoringLab";
import { smallLab } from "../e2e/smallLab";
import { changeEveryHost } from "../e2e/trial";

const LIVE = ["h1", "h2", "h3", "h4", "h5", "h6"];
/** These are a host without network, an sshd that does not respond, and an unused address. */
const DEAD = ["c1", "c2", "d1"];
const EXPORTER_SECONDS = 60;

async function measureIdleRun(fleet: LabFleet): Promise<void> {
  const up = await fleet.upMeasured();
  const node = (...words: string[]) => fleet.measured([process.execPath, ...words]);
  const probe = await node("bin/fleet.js", "status", fleet.lab.inventory);
  const load = await node("-e", "require('@pulumi/pulumi')");
  console.log(
    `An up without changes took ${up.toFixed(1)} s of CPU time, and its probe alone ${probe.toFixed(1)} s. ` +
      `The difference is ${((up - probe) / load).toFixed(1)} times the loading of Pulumi's SDK.`,
  );
}

async function rolloutSeconds(fleet: LabFleet): Promise<number> {
  changeEveryHost(fleet);
  const began = performance.now();
  await fleet.mustUp();
  return (performance.now() - began) / 1000;
}

async function measureRuns(fleet: LabFleet): Promise<void> {
  await fleet.stopQuickly(LIVE);
  const entries = DEAD.map((host) => [host, fleet.get(["hosts", host])] as const);
  for (const host of DEAD) fleet.edit(["hosts", host], undefined);
  await fleet.mustUp();
  await measureIdleRun(fleet);
  const alone = await rolloutSeconds(fleet);
  await fleet.lab.break("c1", "cut");
  await fleet.lab.break("c2", "stalled-sshd");
  for (const [host, entry] of entries) fleet.edit(["hosts", host], entry);
  fleet.configure("p2p:policy", { maxUnreachable: "50%" });
  const among = await rolloutSeconds(fleet);
  console.log(
    `A rollout to six hosts took ${alone.toFixed(1)} s, and ${(among / alone).toFixed(2)} times as long beside three dead ones.`,
  );
}

async function measureExporter(fleet: LabFleet): Promise<void> {
  await fleet.mustUp();
  const folder = "/proc/$(systemctl show -p MainPID --value ringrift-p2p-exporter)";
  const read = async (program: string, file: string) =>
    Number(await fleet.on("h4", `awk '${program}' ${folder}/${file}`));
  // A tick is a hundredth of a second, so the ticks of a second are a percentage.
  const ticks = () => read("{ print $14 + $15 }", "stat");
  const before = await ticks();
  await sleep(EXPORTER_SECONDS * 1000);
  const share = ((await ticks()) - before) / EXPORTER_SECONDS;
  const megabytes = (await read("/VmHWM/ { print $2 }", "status")) / 1000;
  console.log(`The exporter used ${megabytes.toFixed()} MB, and ${share.toFixed(1)} % of a core.`);
}

async function main(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "bench-overhead-"));
  try {
    const hosts = [...LIVE, ...DEAD];
    const files = smallLab(folder, { hosts, voters: LIVE.slice(0, 3), dead: ["d1"] });
    const plain = await LabFleet.up(files);
    await measureRuns(plain).finally(() => plain.lab.down());
    const monitored = await monitoringLab(folder, [], LIVE.slice(0, 4));
    await measureExporter(monitored).finally(() => monitored.lab.down());
  } finally {
    rmSync(folder, { recursive: true });
  }
}

void main();
