/**
 * Prints the CPU time of inventories that are expensive to process, and its ratio to that of an ordinary inventory of
 * 500 hosts in the same run. usage: npm run bench -- costly
 */

import { loadInventory } from "../../hosts/inventory";
import { COSTLY_TEXTS } from "../hosts/costlyTexts";
import { median } from "./median";
import { inventoryOf } from "./syntheticInventory";

function secondsFor(text: string): number {
  const start = process.cpuUsage();
  loadInventory(text, "bench.yaml");
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1e6;
}

const ordinary = median(Array.from({ length: 15 }, () => secondsFor(inventoryOf(500))));
const texts = COSTLY_TEXTS.map(([name, make]) => ({ name, seconds: secondsFor(make()) }));
const rows = [
  ...texts.sort((a, b) => a.seconds - b.seconds),
  { name: "the median of these", seconds: median(texts.map(({ seconds }) => seconds)) },
  { name: "an ordinary inventory of 500 hosts", seconds: ordinary },
];
for (const { name, seconds } of rows) {
  const ratio = (seconds / ordinary).toFixed(1).padStart(6);
  process.stdout.write(`${seconds.toFixed(2).padStart(6)} s ${ratio} times  ${name}\n`);
}
