/** Names the hosts for which some alerts cannot fire. Pure. */

import { MEMBER_OUTDATED } from "../../components/features/selfManaged/member";
import { type PlainOutputs } from "../../components/fleet/state/outputs";
import { hostList } from "../../components/shared/hostList";
import { hasExporter, hostsWithFolder } from "../../hosts/plan/selfManaged";
import { type DeployHostPlan, type FleetPlan } from "../../hosts/plan/types";
import { type Check, warning } from "./check";

const SHOWN_HOSTS = 4;
const OF_EXPORTER = "StorageFails, CopyFails, TeamServiceDown and NoNewResults for games";

const isScraped = ({ forwarded, addresses }: DeployHostPlan): boolean =>
  forwarded || (addresses.direct ?? addresses.tailscale) !== null;

/** @param outputs those of the last run */
export function blindSpots(plan: FleetPlan, outputs: Partial<PlainOutputs>): Check[] {
  const isAnyOutdated = outputs.recap?.conditions?.some(
    ({ code }) => code === MEMBER_OUTDATED.code,
  );
  const spot = (hosts: readonly DeployHostPlan[], why: string, fix: string): Check[] => {
    const names = hostList(
      hosts.map(({ name }) => name),
      SHOWN_HOSTS,
    );
    return hosts.length > 0
      ? [warning("alerts", `${OF_EXPORTER} cannot fire for ${names}${why}`, fix)]
      : [];
  };
  const members = hostsWithFolder(plan);
  const macs = members.filter(hasExporter);
  return [
    ...spot(
      members.filter((host) => !hasExporter(host)),
      ": a self-managed Linux host has no exporter",
      "remove p2p_managed: false from its entry, or watch it yourself",
    ),
    ...spot(
      macs.filter((host) => !isScraped(host)),
      ": the monitors have no address for it",
      "turn on p2p:paths",
    ),
    ...spot(
      macs.filter((host) => isScraped(host) && isAnyOutdated && outputs.hosts?.[host.name]?.folder),
      " unless its exporter is installed, and the last up found a folder out of date",
      "install the folder that up names, and run up again",
    ),
  ];
}
