/**
 * The processor time that one round of a rule costs a real forwarder while no file has changed: a receiver then asks only
 * for the list. Needs Linux.
 *
 * npm run bench -- listing [FILES] [ROUNDS]   defaults: 10000, 10
 */

import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { startNodes } from "../components/features/copies/nodes";
import { ask, cleanUp } from "../components/features/paths/forwarders";
import { processorSeconds } from "./processorTime";

const FILES_PER_FOLDER = 100;

async function measure(count: number, rounds: number): Promise<number> {
  const { source } = (await startNodes("source")).all;
  for (let index = 0; index < count; index++) {
    const job = Math.floor(index / FILES_PER_FOLDER);
    source.write(`data/selfplay/p2p/job-${job}/games-${index}.db`, "SQLite format 3\0 and games");
  }
  const { files, exclude } = RINGRIFT_COPIES.games;
  const body = JSON.stringify({ files, exclude });
  const before = processorSeconds(source.forwarder.pid());
  for (let round = 0; round < rounds; round++) {
    const request = { method: "POST", path: "/.p2p/transfers/list", body };
    const answer = await ask(source.address.host, source.address.port, request);
    const listed = (JSON.parse(String(answer.body)) as { files: unknown[] }).files.length;
    if (listed !== count) throw new Error(`the list has ${listed} of ${count} files`);
  }
  return (processorSeconds(source.forwarder.pid()) - before) / rounds;
}

async function main(): Promise<void> {
  const [count = 10_000, rounds = 10] = process.argv.slice(2).map(Number);
  try {
    const seconds = (await measure(count, rounds)).toFixed(2);
    process.stdout.write(`${count} unchanged databases cost the source ${seconds} s a round\n`);
  } finally {
    await cleanUp();
  }
}

void main();
