/** Probes what `fleet why` needs, and prints the explanation. */

import { isAlive, isWitnessed } from "../../components/fleet/quorum";
import { type Facts } from "../../components/host/facts";
import { type ProbeResult } from "../../components/host/probe/types";
import { stacksOfHosts } from "../../components/fleet/shard/parts";
import { dependsOnAllHosts } from "../../components/fleet/work/problems";
import { formatFinding, quote } from "../../hosts/finding";
import { type Inventory, loadInventory } from "../../hosts/inventory";
import { isSelfManaged } from "../../hosts/plan/selfManaged";
import { type FleetPlan, type HostPlan } from "../../hosts/plan/types";
import { suggestFrom } from "../../hosts/suggestions";
import { readInventory } from "../inventoryFile";
import { positive } from "../positive";
import { type InventoryOptions } from "../remote/target";
import { loadStackContext } from "../stack/settings";
import { probeFleetStatus } from "../status/fleetStatus";
import { type JudgeOptions } from "../status/round";
import { stateFile, recall } from "../status/since";
import { printJson, tableWidth } from "../terminal";
import { UsageError } from "../usageError";
import { explain, type Observation } from "./explain";
import { nextStep } from "./next";
import { renderWhy } from "./text";

export interface WhyOptions extends InventoryOptions {
  readonly json?: boolean;
  readonly controller?: string;
  readonly seconds?: string;
}

export async function runWhy(name: string, options: WhyOptions): Promise<void> {
  const { file, planOptions, settings, divide, reportFaults } = loadStackContext(
    options.file,
    options,
  );
  const longest = positive("--seconds", options.seconds ?? String(settings.probeSeconds)) * 1000;
  const inventory = loadInventory(readInventory(file), file, planOptions);
  const { plan, findings } = inventory;
  if (!plan) {
    for (const finding of findings.filter(({ severity }) => severity === "error"))
      process.stderr.write(`${formatFinding(finding)}\n`);
    process.exitCode = 1;
    return;
  }
  const host = plan.hosts.get(name);
  if (!host) {
    const { hint = "fleet plan lists the hosts" } = suggestFrom([...plan.hosts.keys()])(name);
    throw new UsageError(`${quote(name)} is not a host of ${file}`, hint);
  }
  const alerts = settings.monitoring?.alerts;
  const observed = await observe(host, { ...inventory, plan }, { longest, alerts });
  const explanation = explain(host, observed, findings, recall(stateFile(file)));
  const division = divide?.(plan);
  const owner = division && stacksOfHosts(plan, settings, division.stack).get(name);
  const next = nextStep(explanation, { ...options, owner, votersStack: division?.voters });
  if (options.json) printJson({ ...explanation, next });
  else process.stdout.write(renderWhy(explanation, next, tableWidth()));
  reportFaults(plan);
  process.exitCode = explanation.ok ? 0 : 1;
}

type PlannedInventory = Inventory & { readonly plan: FleetPlan };
type ProbeSettings = JudgeOptions & { readonly longest: number };

/** Asks the nodes that know most about the host; all of them where those leave the state open. */
async function observe(
  host: HostPlan,
  inventory: PlannedInventory,
  options: ProbeSettings,
): Promise<Observation> {
  const { voters, coordinator, hosts } = inventory.plan;
  const relays = host.action === "deploy" ? host.mailboxes : [];
  const near = new Set([host.name, coordinator, ...voters.declared, ...relays]);
  const hasMore = [...hosts.values()].some(
    ({ name, action }) => action === "deploy" && !near.has(name),
  );
  const first = await probe(inventory, (name) => near.has(name), {
    ...options,
    isPartial: hasMore,
  });
  return hasMore && isOpen(host, first) ? probe(inventory, () => true, options) : first;
}

/** Any daemon can be the one that hears a self-managed host, or that makes a host without peers ISOLATED. */
function isOpen(host: HostPlan, { facts, status }: Observation): boolean {
  if (status.problems?.some(dependsOnAllHosts)) return true;
  if (isSelfManaged(host)) return !isWitnessed(host.name, facts);
  const alive = [...facts].filter(([name, found]) => isAlive(name, found));
  return alive.length === 1 && alive[0]?.[0] === host.name;
}

async function probe(
  inventory: PlannedInventory,
  isAsked: (name: string) => boolean,
  options: ProbeSettings,
): Promise<Observation> {
  const hosts = new Map([...inventory.plan.hosts].filter(([name]) => isAsked(name)));
  const probes = new Map<string, ProbeResult>();
  const status = await probeFleetStatus(
    { ...inventory, plan: { ...inventory.plan, hosts } },
    { ...options, onResult: (name, result) => probes.set(name, result) },
  );
  const facts = new Map<string, Facts | undefined>(
    [...probes].map(([name, one]) => [name, ("facts" in one ? one.facts : null) ?? undefined]),
  );
  return { status, probes, facts };
}
