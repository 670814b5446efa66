/** Runs `fleet restart`. It changes no host's code, so it also starts a stopped daemon while a new commit waits. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { awaitsLead } from "../../components/fleet/voters/leadership";
import { lockedMacs, restartMac, withMacTurns } from "../shared/mac/rollback";
import { type MacResult, macStep, NEEDS_PASSWORD } from "../shared/mac/turn";
import { HostSelection, partition, type Probes } from "../shared/restarts/hostSelection";
import { hostSteps, isFinished, operationOn, whereFinished } from "../shared/restarts/hostSteps";
import { type RestartOptions } from "../shared/restarts/options";
import { applyChange, surveyWithVoters, WAVE_SETTINGS } from "../shared/restarts/restart";
import {
  hasEnded,
  type HostResult,
  type OperationReport,
  printEnding,
  printReport,
} from "../shared/restarts/results";
import { printNext } from "../shared/terminal/printNext";
import { restartService } from "./service";

export async function restart(patterns: readonly string[], options: RestartOptions): Promise<void> {
  const selection = HostSelection.open(patterns, options, WAVE_SETTINGS);
  if (!selection) return;
  if (options.service !== undefined)
    return endRestart(
      await restartService(selection, options.service, options),
      selection,
      new Map(),
      options,
    );
  const probes = await surveyWithVoters(selection);
  const macs = lockedMacs(selection, probes);
  const open = selection.chosen.filter((host) => !macs.some((mac) => mac.host === host));
  const { reached, unusable } = partition(open, probes);
  const old = reached.filter(({ facts }) => facts.oldDaemon);
  const next = reached.filter(
    ({ host, facts }) => host.coordinator && awaitsLead(host.name, facts),
  );
  const detail = "an old daemon runs here, which only `up` with p2p:takeover replaces";
  const others: HostResult[] = [
    ...macs.map(
      ({ host }) =>
        ({
          host: host.name,
          outcome: "planned",
          detail: `last, because ${NEEDS_PASSWORD}`,
        }) as const,
    ),
    ...old.map(
      ({ host }) => ({ host: host.name, outcome: "held", detail, cause: "old-daemon" }) as const,
    ),
    ...next.map(
      ({ host }) =>
        ({
          host: host.name,
          outcome: "held",
          detail: "it is to lead, and only the run that finishes the move starts it as the leader",
          cause: "move-waits",
        }) as const,
    ),
    ...unusable,
  ];
  const hosts = reached.filter((one) => !old.includes(one) && !next.includes(one));
  const ofOthers = await applyChange(
    selection,
    probes,
    { phase: "restart", hosts, others, describe: () => "" },
    options,
  );
  const failed = ofOthers.hosts.find(
    ({ host, outcome }) => outcome === "failed" && hosts.some((one) => one.host.name === host),
  );
  const report = await withMacTurns(selection, macs, ofOthers, options, {
    verb: "restart",
    flag: "--restart",
    stop: failed && `${failed.host} has failed`,
    act: (mac, asRoot) => restartMac(selection, mac, asRoot, options),
  });
  endRestart(report, selection, probes, options);
}

/** Prints the verdict, the results and the next steps. */
function endRestart(
  report: OperationReport<MacResult>,
  selection: HostSelection,
  probes: Probes,
  options: RestartOptions,
): void {
  if (options.json) return printReport(report, options);
  const [{ service }, fleet] = [options, operationOn(selection, probes, options)];
  const words = service === undefined ? [] : ["--service", service];
  const again = (hosts: readonly string[], ...flags: string[]): string =>
    commandLine(fleet.scope, "restart", ...hosts, ...words, ...flags);
  const concerned = report.hosts.filter(({ outcome }) => outcome !== "unchanged");
  const what = service === undefined ? "The daemon" : `The service ${service}`;
  const verdict = `${what} was restarted on ${whereFinished(concerned, fleet.leader)}.`;
  printEnding(report.interrupted ? `Interrupted. ${verdict}` : verdict, report, options);
  if (!hasEnded(report, options)) return;
  const open = report.hosts.filter((one) => !isFinished(one) && !one.command);
  printNext([
    ...report.hosts.flatMap((one) => macStep("restart", one, fleet.leader)),
    ...hostSteps(open, { ...fleet, verb: "restart", again }),
  ]);
}
