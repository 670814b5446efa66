/** Chooses the voter that a screen offers in place of a lost leader. Pure. */

import { type HostPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { trainingOf } from "../../host/facts/jobs";
import { type Successor } from "../conditions/step";
import { judgeLeadership, lacksFlag } from "./leadership";
import { isAlive, isSeenAlive } from "./quorum";

/** Returns a live voter that can lead in place of the planned leader. The standby comes first, then one without a job. */
export function successorOf(
  hosts: ReadonlyMap<string, HostPlan>,
  facts: ReadonlyMap<string, Facts | undefined>,
): Successor | undefined {
  const able = [...hosts.values()].flatMap((host) => {
    const { name } = host;
    if (host.action !== "deploy" || !host.voter || host.coordinator || host.relay) return [];
    const own = facts.get(name);
    const hasCopy = own
      ? !!own.transfers.copies?.standby
      : facts.values().some((found) => found?.paths?.watched[name]?.standby);
    return (own ? isAlive(name, own) : host.selfManaged && isSeenAlive(name, facts))
      ? { name, hasCopy, isFree: own !== undefined && trainingOf(own).length === 0 }
      : [];
  });
  const best = able.find(({ hasCopy }) => hasCopy) ?? able.find(({ isFree }) => isFree) ?? able[0];
  if (!best) return undefined;
  const planned =
    hosts.values().find((host) => host.action === "deploy" && host.coordinator)?.name ?? null;
  return {
    name: best.name,
    hasCopy: best.hasCopy,
    isNeeded: judgeLeadership({ planned, facts }).state === "none",
    isMoveOpen: lacksFlag(facts.get(planned ?? "")),
  };
}
