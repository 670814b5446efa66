/** `fleet leader --accept-loss`: the leader's data counts again, as it is now. */

import { COPIER } from "../../components/features/copies/part";
import { type Connector } from "../../components/host/connector";
import { VENV_PYTHON } from "../../components/host/names";
import { sshConnector } from "../../components/host/sshConnector";
import { singleLine } from "../../components/shared/untrusted";
import { type FleetPlan } from "../../hosts/plan/types";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import { NETWORK } from "../shared/stack/mistakes";
import { loadStackContext } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";
import { findStandby } from "./data";
import { type LeaderOptions } from "./options";

const ACCEPT = `${VENV_PYTHON} -IB ${COPIER} accept`;
const ACCEPTED = "accepted: ";
/** The standby waits for the end of its current pass. */
const DEADLINE_MILLISECONDS = 900_000;

export async function runAcceptLoss(options: LeaderOptions): Promise<void> {
  const { file, planOptions, settings } = loadStackContext(options.file, options, NETWORK);
  const plan = planOrErrors(readInventory(file), file, planOptions)?.plan;
  if (!plan) return;
  if (plan.coordinator === null) throw new UsageError(`${file} chooses no leader`);
  const { standby } = await findStandby(settings, plan);
  const names = new Set([plan.coordinator, standby?.host ?? plan.coordinator]);
  const connector = sshConnector();
  const { isAccepted, lines } = await acceptLoss([...names], plan, connector);
  await connector.close();
  (isAccepted ? process.stdout : process.stderr).write(`${lines.join("\n")}\n`);
  process.exitCode = isAccepted ? 0 : 1;
}

/** @param names the leader, and its standby. One of them is enough, because it tells the other. */
export async function acceptLoss(
  names: readonly string[],
  plan: Pick<FleetPlan, "hosts">,
  connector: Pick<Connector, "run">,
): Promise<{ isAccepted: boolean; lines: string[] }> {
  const lines: string[] = [];
  for (const name of names) {
    const host = plan.hosts.get(name);
    if (host?.action !== "deploy" || host.selfManaged) {
      lines.push(`${name}: nothing logs in to it; run this there as the daemon's user: ${ACCEPT}`);
      continue;
    }
    const command = `{ said=$(${ACCEPT}) && echo "${ACCEPTED}$said"; } 2>&1 | tail -n 1`;
    const script = { command, stdin: "", deadline: DEADLINE_MILLISECONDS };
    const result = await connector.run(host.connection, script);
    const said = singleLine(result.ok ? result.stdout : result.reason).trim();
    if (result.ok && said.startsWith(ACCEPTED)) return { isAccepted: true, lines: [said] };
    lines.push(`${name}: ${said.replace(/^error: /, "")}`);
  }
  return { isAccepted: false, lines };
}
