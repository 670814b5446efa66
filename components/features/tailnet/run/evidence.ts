/** Hands what a run knows to the decisions in `ownership/`. */

import { networkInterfaces } from "node:os";
import { isTailnetIPv4 } from "../../../../hosts/fields";
import { type RunStart } from "../../../fleet/run/hooks";
import { fleetsIn } from "../otherFleets";
import { type TailnetEvidence } from "../ownership/evidence";
import { type TailnetSurvey } from "../survey";

/** @param survey is null while `p2p:tailnet` is off */
export function evidenceOf(
  start: RunStart,
  survey: TailnetSurvey | null,
  hostReports: TailnetEvidence["hostReports"] = new Map(),
): TailnetEvidence {
  const { config, plan, inventory, previous } = start;
  return {
    plan,
    previous,
    hostReports,
    inventory: inventory.fleet,
    classes: Object.keys(config.tailnet?.classes ?? {}),
    devices: survey && "value" in survey.devices ? survey.devices.value : null,
    fleets: survey ? fleetsIn(survey) : [],
    operator: controllerAddresses(start, hostReports),
  };
}

/** Returns this machine's own tailnet addresses, and those from which hosts see it log in. */
function controllerAddresses(
  { plan }: RunStart,
  hostReports: TailnetEvidence["hostReports"],
): string[] {
  const local = Object.values(networkInterfaces()).flatMap((entries = []) =>
    entries.map(({ address }) => address),
  );
  const reported = [...hostReports].flatMap(([name, facts]) =>
    plan.hosts.get(name)?.connection?.jump ? [] : (facts?.sshSession?.tailnetPeer ?? []),
  );
  return [...new Set([...reported, ...local.filter(isTailnetIPv4)])];
}
