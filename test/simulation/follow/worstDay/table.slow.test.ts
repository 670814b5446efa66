/**
 * Tries every emergency in every circumstance. A cell types what the manual says, follows `Next:`, and runs one more
 * `up`. Three commands have to end the emergency, and ship no code.
 */

import "../standIns";
import { withoutWaiting } from "../../stack";
import { simulateDate } from "../../walk/search";
import { SimulatedWorld } from "../world";
import { Cell } from "./cell";
import { CIRCUMSTANCES } from "./circumstances";
import { EMERGENCIES, OLD_TOKEN } from "./emergencies";

withoutWaiting();
beforeEach(simulateDate);
afterEach(() => void jest.useRealTimers());

describe.each(EMERGENCIES)("$title", ({ title: row, successor, isLeaderless, strike }) => {
  const columns = CIRCUMSTANCES.filter((one) => isLeaderless ?? !one.isOnlyWithoutLeader);

  it.each(columns)("while $title", async ({ title, macLeads, before, after }) => {
    const world = new SimulatedWorld({ title, leader: macLeads ? undefined : "h2" });
    try {
      world.configure({ clusterToken: OLD_TOKEN, requireAuth: true });
      await world.operator.install();
      await before?.(world);
      const cure = await strike(world);
      await after?.(world, successor);
      await new Cell(world, cure).play(`${row} while ${title}`);
    } finally {
      world.project.remove();
    }
  });
});
