/** Rolls back or restarts the Macs whose sudo needs a password. Their turn comes after that of all other hosts. */

import { commandLine } from "../../../components/fleet/next/commandLine";
import { type Connector } from "../../../components/host/connector";
import { type Deploy } from "../../../components/host/facts/deploys";
import { lockedFacts } from "../../../components/host/sudoPassword";
import { type HostSelection, type Probes, type Reached, runAgent } from "../restarts/hostSelection";
import { type RestartOptions } from "../restarts/options";
import { restartRequest } from "../restarts/restart";
import { type HostResult, type OperationReport, resultOf, tell } from "../restarts/results";
import { describeMove } from "../restarts/rollbackPlan";
import { type RollbackPlan, type RollbackStep } from "../restarts/rollbackSteps";
import { NEEDS_PASSWORD, releaseOn, takeTurn, type MacResult } from "./turn";

/** Returns the chosen Macs that need a password and have a release, with the facts that a probe gets without root. */
export function lockedMacs({ chosen }: HostSelection, probes: Probes): Reached[] {
  return chosen.flatMap((host) => {
    const facts = host.byInstaller && lockedFacts(probes.get(host.name));
    return facts?.release.current ? [{ host, facts }] : [];
  });
}

/** Returns a Mac's row in the plan. */
export function planForMac(
  { host: { name: host }, facts }: Reached,
  step: RollbackStep,
): HostResult {
  if (step.kind === "stay" || step.kind === "leave")
    return { host, outcome: "unchanged", detail: step.why };
  // If a version before 0.10.0 has installed it, only root can read which release it had before.
  const isUnknown = !facts.history?.length;
  if (step.kind === "return" || isUnknown) {
    const way = step.kind === "return" ? describeMove(step.move) : "to its previous release";
    return { host, outcome: "planned", detail: `${way}; last, because ${NEEDS_PASSWORD}` };
  }
  return step.kind === "run"
    ? { host, outcome: "held", detail: "it does not have the earlier release, and needs a deploy" }
    : { host, outcome: "failed", detail: step.why, cause: "no-way-back" };
}

/** @param deploy the rollback of the whole fleet that this one belongs to */
export async function rollBackMac(
  selection: HostSelection,
  { host, facts }: Reached,
  asRoot: Connector,
  { endJobs = false, deploy }: { readonly endJobs?: boolean; readonly deploy?: Deploy },
): Promise<HostResult> {
  tell(host.name, "rolling back");
  const request = { ...restartRequest(selection, host, deploy), endJobs };
  return resultOf(
    host.name,
    await runAgent(host, facts, "rollback", request, asRoot),
    "rolled back",
  );
}

export async function restartMac(
  selection: HostSelection,
  { host, facts }: Reached,
  asRoot: Connector,
  { endJobs = false }: { readonly endJobs?: boolean },
): Promise<HostResult> {
  tell(host.name, "restarting");
  const request = { ...restartRequest(selection, host), endJobs };
  return resultOf(host.name, await runAgent(host, facts, "restart", request, asRoot), "restarted");
}

export function withMacsRolledBack(
  selection: HostSelection,
  macs: readonly Reached[],
  report: OperationReport,
  { rollback: deploy, id }: RollbackPlan,
  options: RestartOptions,
): Promise<OperationReport> {
  const detail = "it does not report the release of the plan any more";
  return withMacTurns(selection, macs, report, options, {
    verb: "roll back",
    flag: "--rollback",
    deployId: id,
    act: async (mac, asRoot) =>
      (await releaseOn(mac.host))?.current === mac.facts.release.current
        ? rollBackMac(selection, mac, asRoot, { endJobs: options.endJobs, deploy })
        : { host: mac.host.name, outcome: "held", detail },
  });
}

interface MacChange {
  readonly verb: string;
  /** With this flag, `fleet install` makes the same change later. */
  readonly flag: "--rollback" | "--restart";
  readonly deployId?: string;
  /** Says which failure holds the Macs. @default none */
  readonly stop?: string | undefined;
  readonly act: (mac: Reached, asRoot: Connector) => Promise<HostResult>;
}

/** Gives each Mac that the report has as planned its turn, and returns the report with the results. */
export async function withMacTurns(
  selection: HostSelection,
  macs: readonly Reached[],
  report: OperationReport,
  options: RestartOptions,
  { verb, flag, deployId, stop, act }: MacChange,
): Promise<OperationReport> {
  if (!report.confirmed) return report;
  const scope = { stack: options.stack, file: options.file, deployId };
  const flags = [flag, ...(options.endJobs ? ["--end-jobs"] : [])];
  const hosts: MacResult[] = [];
  const isInterrupted = (): boolean => report.interrupted || hosts.some((one) => one.interrupted);
  for (const row of report.hosts) {
    const mac = row.outcome === "planned" && macs.find(({ host }) => host.name === row.host);
    if (!mac) hosts.push(row);
    else if (isInterrupted()) hosts.push({ ...row, outcome: "held", detail: "interrupted" });
    else if (stop) hosts.push({ ...row, outcome: "held", detail: stop, cause: "after-failure" });
    else {
      const command = commandLine(scope, "install", row.host, ...flags);
      const turn = { host: mac.host, command, act: (asRoot: Connector) => act(mac, asRoot) };
      hosts.push(await takeTurn(selection, turn, options));
    }
  }
  const advice = hosts.flatMap(({ host, command }) =>
    command ? `To ${verb} ${host}: ${command}` : [],
  );
  return { ...report, hosts, interrupted: isInterrupted(), advice: [...report.advice, ...advice] };
}
