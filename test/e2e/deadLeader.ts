/**
 * Switches a lab's leader off, for the tests of a move away from a dead leader. The other hosts take some seconds to
 * miss it, and a run that begins before then holds the move, as it does for a line that is cut during the copy.
 */

import { type LeaderStatus } from "../../cli/shared/health/fleetStatus";
import { until } from "../../lab/fleet/until";
import { type LabFleet } from "./labFleet";

/** Returns once `fleet leader` says that nobody leads. */
export async function switchLeaderOff(fleet: LabFleet, host: string): Promise<void> {
  await fleet.lab.break(host, "off");
  const nobodyLeads = async (): Promise<boolean> => {
    const { stdout } = await fleet.command("leader", "--json", "--stack", "lab");
    return (JSON.parse(stdout) as LeaderStatus).leaders.length === 0;
  };
  expect(await until(nobodyLeads, 240_000, 2_000)).toBe(true);
}
