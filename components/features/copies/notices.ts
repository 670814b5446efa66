/**
 * Decides what a run says about copies and the standby. Pure.
 * Example: the standby's copy is 20 minutes old, so the run is yellow. A first copy that is still under way gets no
 * notice.
 * Rules: components/features/copies/README.md
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type Condition } from "../../fleet/conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../fleet/conditions/notice";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { carriesTransfers, stepsToTransfers } from "../../fleet/settings/transfersMode";
import { type Facts } from "../../host/facts";
import { DATA_LOST, LARGE_DELETION, STANDBY_BEHIND, STANDBY_STALE } from "./conditions";
import { describeLoss } from "./loss";
import { uselessReceivers } from "./part";
import {
  DELETION_REMEDY,
  describeBehind,
  describeCopy,
  describeDeletion,
  isStale,
  findCopy,
  diskSpaceRemarks,
} from "./standbyCopy";

type Settings = Pick<FleetSettings, "copies" | "transfers" | "paths" | "inventoryCopy"> &
  Partial<Pick<FleetSettings, "takeover">>;

const NO_RULES =
  "p2p:copies has no rules: workers keep their first model and training file, and a container's games stay there (docs/operate/transfers.md#copies); this is said once";

/** Warns of rules that copy nothing. `wasTold` suppresses the one-time notice that there are no rules. */
export function copiesNotices(
  settings: Settings,
  plan: Pick<FleetPlan, "hosts" | "coordinator">,
  wasTold: boolean,
): string[] {
  const hosts = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  if (Object.keys(settings.copies).length === 0)
    return carriesTransfers(settings) && !wasTold ? [NO_RULES] : [];
  // The recap of a takeover says when it is time for the forwarders.
  if (settings.takeover && settings.inventoryCopy === "whole") return [];
  if (!carriesTransfers(settings))
    return [`p2p:copies copies nothing without transfers: ${stepsToTransfers(settings)}`];
  if (plan.coordinator === null)
    return ["p2p:copies copies nothing without a leader: give one host role: coordinator"];
  return uselessReceivers(settings.copies, hosts);
}

/** Returns what a run that does not move the leader has to say about the leader's data. */
export function dataNotices(
  facts: ReadonlyMap<string, Facts | undefined>,
  leader: string,
  standby: string | undefined,
): Notice[] {
  const loss = describeLoss(facts, leader);
  if (loss !== undefined) return [withAdvice(notice(DATA_LOST, loss), `; ${DATA_LOST.remedy}`)];
  const copy = standby === undefined ? undefined : findCopy(standby, facts);
  if (standby === undefined || !copy) return [];
  const isFirstUnderWay =
    copy.source === null && copy.error === null && facts.get(standby)?.transfers.copies?.running;
  const deletion = describeDeletion(copy);
  const fault = (entry: Condition, text: string | undefined): Notice[] =>
    text === undefined
      ? []
      : [{ ...notice(entry, `the standby ${standby} ${text}`), isForOperator: true }];
  const faults = [
    ...fault(
      STANDBY_STALE,
      isStale(copy) && !isFirstUnderWay
        ? `is not ready for a failover or a restore: ${describeCopy(copy)}`
        : undefined,
    ),
    ...fault(STANDBY_BEHIND, describeBehind(copy)),
    ...fault(LARGE_DELETION, deletion && `${deletion}; ${DELETION_REMEDY}`),
  ];
  const remarks = diskSpaceRemarks(copy).map((text): Notice => ({
    light: "green",
    reason: `the standby ${standby} ${text}`,
  }));
  return [...faults, ...remarks];
}
