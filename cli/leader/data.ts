/** What `fleet leader NAME` says about the leader's data. */

import { gamesWarning } from "../../components/copies/notices";
import { describeCopy, standbyCopyOf } from "../../components/copies/standbyCopy";
import { factsOf } from "../../components/fleet/commandDecision";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { type StandbyCopy } from "../../components/host/facts/transfers";
import { type FleetPlan } from "../../hosts/plan/types";

/** The edit must not wait long for a host that is down. */
const PROBE_SECONDS = 10;
const DATA = "ratings, the queue, promoted models, training files";

export interface MoveData {
  /** `p2p:standby.host`; null without the setting. */
  readonly standby: string | null;
  /** Null unless the new leader is the standby, and has answered. */
  readonly copy: StandbyCopy | null;
  readonly text: string;
}

type Standby = FleetSettings["standby"];

export async function dataOfMove(
  from: string,
  to: string,
  standby: Standby,
  plan: FleetPlan,
): Promise<MoveData> {
  const copy = standby?.host === to ? await askStandby(to, plan) : null;
  const text = [describeMove(from, to, standby, copy), gamesWarning(to, standby) ?? []].flat();
  return { standby: standby?.host ?? null, copy, text: text.join("\n") };
}

async function askStandby(name: string, plan: FleetPlan): Promise<StandbyCopy | null> {
  const host = plan.hosts.get(name);
  if (host?.action !== "deploy" || host.selfManaged) return null;
  const { probeHosts } = await import("../probeHosts");
  const { requestOf } = await import("../statusRequest");
  const { probes } = await probeHosts([host], requestOf, { longest: PROBE_SECONDS * 1000 });
  const probe = probes.get(name);
  return (probe && standbyCopyOf(factsOf(probe))) ?? null;
}

export function describeMove(
  from: string,
  to: string,
  standby: Standby,
  copy: StandbyCopy | null,
): string {
  if (standby === null)
    return `${DATA} and games stay behind on ${from}; with p2p:standby a move takes them along (docs/operate/standby.md)`;
  if (standby.host !== to)
    return `${to} keeps no copy: the run fetches the data from ${from}. If ${from} is down, ${DATA} stay behind, and only the standby ${standby.host} has them`;
  const state = copy
    ? `${to} is the standby, and ${describeCopy(copy)}`
    : `${to} is the standby, but could not be asked for the age of its copy`;
  return `${state}. If ${from} answers, the run takes a last copy. Afterwards, name another voter in p2p:standby`;
}
