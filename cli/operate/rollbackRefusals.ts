/** Refuses a rollback that may be meant for a deploy which no answering host has. It would take back the one before. */

import { type Deploys } from "../../components/fleet/deploys/deploys";
import {
  deploysOfWorkers,
  isRollbackWithoutVoters,
  isPinUnaccountedFor,
} from "../../components/fleet/deploys/wayBack";
import { minute } from "../../components/fleet/report/text";
import { forFlag, isCommitId } from "../../components/host/facts/deploys";
import { hostList } from "../../components/shared/hostList";
import { stackFlagOf } from "../stack/flag";
import { UsageError } from "../usageError";
import { type HostSelection, type Probes } from "./hostSelection";
import { type RollbackOptions } from "./options";
import { rollbackCommandLine } from "./rollbackPlan";

/** @throws UsageError */
export function refuseIfUnseen(
  selection: HostSelection,
  probes: Probes,
  deploys: Deploys,
  options: RollbackOptions,
): void {
  const lastKnown = deploysOfWorkers(deploys, options.for).at(-1) ?? deploys.fleet.last;
  if (options.for !== undefined) {
    if (options.for <= (lastKnown?.id ?? "") || isRollbackWithoutVoters(deploys, options.for))
      return;
    throw new UsageError(
      `no host that answers has the deploy of ${minute(options.for)}; nothing was changed`,
      `to see the deploys: npx fleet status --history${stackFlagOf(options)}`,
    );
  }
  const [pin, { commit }] = [selection.settings.source?.commit, deploys.ofMostVoters];
  if (!pin || lastKnown?.action === "rollback" || !isCommitId(commit)) return;
  const missing = missingHosts(selection, probes, deploys);
  if (missing.length === 0 || !isPinUnaccountedFor(deploys, pin)) return;
  const limit = selection.settings.limit;
  const takeBack = (id: string): string =>
    `to take back the last known deploy, of ${minute(id)}: ${rollbackCommandLine([], id, { ...options, limit })}`;
  const forKnown = forFlag(lastKnown?.id ?? new Date().toISOString());
  throw new UsageError(
    `the stack pins ${pin.slice(0, 7)}, which only ${hostList(missing, 6)} may have got, and no answer comes from there; nothing was changed`,
    [
      ...(lastKnown ? [takeBack(lastKnown.id)] : []),
      `to restore only the pin: npx fleet deploy ${commit}${forKnown}${stackFlagOf(options)}`,
      "if your checkout is out of date, pull first",
    ].join("\n  "),
  );
}

/** Returns the hosts that do not answer, and those that have left the inventory since the voters' last run. */
function missingHosts({ plan }: HostSelection, probes: Probes, { evidence }: Deploys): string[] {
  const silent = [...probes].flatMap(([name, probe]) => ("facts" in probe ? [] : name));
  const listed = evidence.agreed(({ listedNodes = [] }) => listedNodes);
  // Only a forwarder has a list of nodes.
  const left =
    listed.length > 0
      ? listed.filter((name) => plan.hosts.get(name)?.action !== "deploy")
      : [...plan.hosts.values()].flatMap((one) =>
          one.action === "skip" && one.leaving ? one.name : [],
        );
  return [...silent, ...left];
}
