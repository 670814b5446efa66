/**
 * Compares the cost of a probe with that of its handshakes. For each number of hosts prints the handshakes alone, the
 * same with one command, the probe, and the ratio of each to the first. One SSH server in another process simulates all
 * hosts. Its CPU time is not counted, but with few cores it increases the wall time.
 *
 * node test/bench/probe.js [HOSTS ...] default: 50 and 500
 */

import { availableParallelism } from "node:os";
import { measureProbe, startServers } from "./probeCost";

const ROUNDS = 3;

function print(name: string, wall: string, cpu: string, ratio: string): void {
  const columns = [name.padEnd(18), wall.padStart(8), cpu.padStart(10), ratio.padStart(14)];
  process.stdout.write(`  ${columns.join(" ")}\n`);
}

async function main(): Promise<void> {
  const [program = "", ...words] = process.argv.slice(2);
  const sizes = words.map(Number).filter(Number.isInteger);
  const servers = await startServers(program);
  try {
    for (const count of sizes.length > 0 ? sizes : [50, 500]) {
      const costs = await measureProbe(servers, count, ROUNDS);
      process.stdout.write(`${count} hosts, ${availableParallelism()} cores\n`);
      print("", "wall", "CPU here", "of the floor");
      for (const [name, { wall, cpu }] of [
        ["handshakes (floor)", costs.floor],
        ["and a bare command", costs.asked],
        ["probe", costs.probe],
      ] as const) {
        const ratio = `${(wall / costs.floor.wall).toFixed(2)}, ${(cpu / costs.floor.cpu).toFixed(2)}`;
        print(name, `${wall.toFixed(2)} s`, `${cpu.toFixed(2)} s`, ratio);
      }
    }
  } finally {
    await servers.stop();
  }
}

void main();
