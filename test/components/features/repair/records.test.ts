import { recordHostsOf, readRecords } from "../../../../components/features/repair/records";
import { loadInventory } from "../../../../hosts/inventory";
import { SimulatedStack } from "../../../simulation/stack";

const PAUSE = { kind: "pause", at: "2020-01-01T00:00:00.000Z", operator: "ops", isPaused: true };
const MAC = { p2p_managed: false, supervisor: "launchd" };

interface Fleet {
  readonly voters: string[];
  readonly paused: string[];
  readonly off?: string[];
  readonly monitors?: string[];
}

/** Reads the notes of a fleet whose leader h6 is a Mac. */
async function stateOf({ voters, paused, off = [], monitors }: Fleet): Promise<string> {
  const stack = new SimulatedStack(["h1", "h2", "h3", "h4", "h5", "h6"], [...voters, "h6"]);
  stack.leader = "h6";
  stack.edit("h6", MAC);
  stack.hosts.handlers.push(({ name }) => {
    if (off.includes(name)) return "";
    return `${paused.includes(name) ? JSON.stringify(PAUSE) : ""}\nnotes-done\n`;
  });
  await stack.preview();
  const plan = loadInventory(stack.inventoryText(), "hosts.yaml").plan!;
  const notes = await readRecords(recordHostsOf(plan, monitors), stack.hosts);
  return notes ? (notes.pause ? "paused" : "not paused") : "unknown";
}

const voters = ["h1", "h2"];

it.each<[string, Fleet, string]>([
  ["one voter", { voters, paused: ["h2"] }, "paused"],
  ["a monitor", { voters, paused: ["h4"], monitors: ["h4"] }, "paused"],
  ["one worker", { voters, paused: ["h4"] }, "not paused"],
  ["a minority of workers", { voters, paused: ["h4", "h5"] }, "not paused"],
  ["the workers, set while the voters were off", { voters, paused: ["h3", "h4", "h5"] }, "paused"],
  [
    "the only host that answers",
    { voters, paused: ["h5"], off: ["h1", "h2", "h3", "h4"] },
    "unknown",
  ],
  ["no worker, while the voters are off", { voters, paused: [], off: voters }, "not paused"],
  ["one worker, where only the Mac votes", { voters: [], paused: ["h4"] }, "paused"],
])("a pause on %s", async (_, fleet, state) => expect(await stateOf(fleet)).toBe(state));
