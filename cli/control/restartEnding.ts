/** Ends `fleet restart` with its verdict, its results and the next steps. */

import { factsIn } from "../../components/fleet/conditions/commandDecision";
import { commandLine } from "../../components/fleet/next/commandLine";
import { leads } from "../../components/fleet/voters/leadership";
import { type HostSelection, type Probes } from "./hostSelection";
import { hostSteps, isFinished, type Operation, whereFinished } from "./hostSteps";
import { type RestartOptions } from "./options";
import { printNext } from "./printNext";
import { hasEnded, type OperationReport, printEnding, printReport } from "./results";

export function endRestart(
  report: OperationReport,
  fleet: FleetNow,
  options: RestartOptions,
): void {
  if (options.json) return printReport(report, options);
  const { service } = options;
  const words = service === undefined ? [] : ["--service", service];
  const again = (hosts: readonly string[], ...flags: string[]): string =>
    commandLine(fleet.scope, "restart", ...hosts, ...words, ...flags);
  const concerned = report.hosts.filter(({ outcome }) => outcome !== "unchanged");
  const what = service === undefined ? "The daemon" : `The service ${service}`;
  const verdict = `${what} was restarted on ${whereFinished(concerned, fleet.leader)}.`;
  printEnding(report.interrupted ? `Interrupted. ${verdict}` : verdict, report, options);
  const open = report.hosts.filter((one) => !isFinished(one));
  if (hasEnded(report, options)) printNext(hostSteps(open, { ...fleet, verb: "restart", again }));
}

type FleetNow = Omit<Operation, "verb" | "again">;

/** Returns what the steps after a command have to know of the fleet. Only a voter's word counts for who leads. */
export function operationOn(
  { plan }: HostSelection,
  probes: Probes,
  { stack, file }: RestartOptions,
): FleetNow {
  const facts = factsIn(probes);
  return {
    scope: { stack, file },
    leader: plan.voters.declared.find((name) => leads(name, facts.get(name))) ?? plan.coordinator,
    drained: [...facts].flatMap(([name, { drain }]) => (drain ? name : [])),
  };
}
