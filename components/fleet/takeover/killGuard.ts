/** Switches the guard that keeps a leader from killing other hosts' daemons (kill_guard_hook.py). Pure. */

import { EMPTY_PART, plain } from "../../host/hostPart";
import { BASE, MANAGED } from "../../host/names";
import { type HostPart } from "../../host/spec";
import { type FleetSettings } from "../settings/fleetSettings";

type Settings = Pick<FleetSettings, "inventoryCopy" | "takeover">;

/** Returns whether the settings let the leader log in to other hosts and replace their daemons. */
export const allowsKills = ({ inventoryCopy, takeover }: Settings): boolean =>
  inventoryCopy === "whole" && !takeover;

/** Returns the file that turns the guard on or off. Without it the guard is on, so most fleets need none. */
export function killGuardPart(settings: Settings): HostPart | undefined {
  if (settings.inventoryCopy === "without-ssh" && !settings.takeover) return undefined;
  const text = `${MANAGED}\n${allowsKills(settings) ? "off" : "on"}\n`;
  return { ...EMPTY_PART, files: [plain(`${BASE}/kill-guard`, text, "root")] };
}
