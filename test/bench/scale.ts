/**
 * What grows with the fleet in the program itself, for docs/reference/scale.md: the inventory, the plan, the list of nodes that every
 * path forwarder has, the outputs, and the shares of ten stacks. Prints one JSON object.
 *
 * usage: node test/bench/scale.js [HOSTS]       default: 5000
 */

import { gzipSync } from "node:zlib";
import { planOutputs } from "../../components/fleet/run/outputs";
import { divisionOf } from "../../components/fleet/run/shard/parts";
import { loadInventory } from "../../hosts/inventory";
import { renderNodes } from "../components/fleet/nodes/renderNodes";
import { inventoryOf } from "./syntheticInventory";

const hosts = Number(process.argv[2] ?? 5000);
const text = inventoryOf(hosts);
const before = process.cpuUsage();
const inventory = loadInventory(text, "bench.yaml", { paths: { inboundPort: 8779 } });
const { user, system } = process.cpuUsage(before);
const { plan } = inventory;
if (!plan) throw new Error("the inventory of this benchmark has errors");

const nodes = renderNodes(plan, { nodes: {}, entry: null, joins: false });
const { nodeConf, ...common } = planOutputs(plan, inventory, { nodes: {}, entry: null });
const stacks = Object.fromEntries(Array.from({ length: 10 }, (_, index) => [`prod-${index}`, []]));
const division = divisionOf(
  plan,
  { shard: { stacks, voters: null }, monitoring: null, controller: undefined },
  "prod-0",
);
const shares = Object.values(division.stacks);
const kilobytes = (value: string | Buffer): number => Math.round(value.length / 1000);

const result = {
  hosts,
  inventoryKilobytes: kilobytes(text),
  planProcessorSeconds: Math.round((user + system) / 1e5) / 10,
  memoryMegabytes: Math.round(process.memoryUsage().rss / 1e6),
  nodesKilobytes: kilobytes(nodes),
  nodesCompressedKilobytes: kilobytes(gzipSync(nodes)),
  outputsKilobytes: kilobytes(JSON.stringify(common)),
  nodeConfKilobytes: kilobytes(JSON.stringify(nodeConf)),
  hostsInTenStacks: [Math.min(...shares), Math.max(...shares)],
};
process.stdout.write(`${JSON.stringify(result, null, 2)}\n`);
