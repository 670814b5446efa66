/**
 * Reads the fleet's deploys from a command's probes, and refuses a command whose `--for` is out of date.
 * Example: yesterday's screen has printed a rollback for B, and C was deployed since. It is refused, or it would undo C.
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { factsOf } from "../../../components/fleet/conditions/commandDecision";
import { Deploys } from "../../../components/fleet/deploys/deploys";
import { overtakenBy } from "../../../components/fleet/deploys/wayBack";
import { commandLine } from "../../../components/fleet/next/commandLine";
import { minute } from "../../../components/fleet/report/text";
import { HostReports } from "../../../components/fleet/voters/hostReports";
import { type StackPlan } from "../../../components/fleet/voters/voterFacts";
import { askedAt } from "../../../components/host/facts/deploys";
import { lockedFacts } from "../../../components/host/sudoPassword";
import { singleLine } from "../../../components/shared/untrusted";
import { UsageError } from "../terminal/usageError";
import { type Probes } from "./hostSelection";

/** Each stack has deploys of its own. A Mac shows its record without the password. */
export function deploysIn(
  { shardPlan }: { readonly shardPlan: StackPlan },
  probes: Probes,
): Deploys {
  const installed = [...probes].flatMap(([name, probe]) => {
    const facts = factsOf(probe) ?? lockedFacts(probe);
    return facts?.release.current && shardPlan.hosts.has(name) ? [[name, facts] as const] : [];
  });
  return new Deploys(new HostReports(shardPlan, new Map(installed)));
}

/**
 * Refuses a command whose `--for` is older than the voters' last deploy or rollback.
 * @param isRollback true for a command that may finish the rollback of that very deploy
 * @throws UsageError
 */
export function refuseIfOvertaken(
  deploys: Deploys,
  options: { readonly for?: string; readonly stack?: string },
  isRollback: boolean,
): void {
  const later = options.for === undefined ? undefined : overtakenBy(deploys, options.for);
  if (!later || (isRollback && later.action === "rollback" && later.from.id === options.for))
    return;
  const what = later.action === "up" ? "deploy" : "rollback";
  const who = later.operator ? ` by ${singleLine(later.operator)}` : "";
  throw new UsageError(
    `this command is out of date, because there has been a ${what}${who} at ${minute(askedAt(later))}; nothing was changed`,
    `to see what has happened: ${commandLine({ stack: options.stack }, "status", "--history")}`,
  );
}
