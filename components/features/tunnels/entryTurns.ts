/**
 * Keeps the entry, which is the tunnel that the voters share, reachable by restarting its connectors one at a time.
 * Hosts are otherwise prepared in parallel.
 * Example: cloudflared is upgraded on three voters. Each restarts its connector only once the one before is ready
 * again.
 * Rules: components/features/tunnels/README.md#connectors
 */

import pLimit from "p-limit";
import { type Task } from "../../fleet/run/task";
import { type DriftKind } from "../../host/drift";
import { ENTRY_TOKEN } from "./part";

/** Drift in this service, program or secret restarts the entry's connector. */
const RESTARTING: Partial<Record<DriftKind, string>> = {
  "support-service": "entry",
  tool: "cloudflared",
  secret: ENTRY_TOKEN,
};

/** Makes the hosts that restart a running connector of the entry take turns. A turn lasts until the new one is ready. */
export function withEntryTurns(tasks: readonly Task[]): Task[] {
  const inTurn = pLimit(1);
  return tasks.map((task) => {
    if (!restartsEntry(task)) return task;
    const { prepare, secrets } = task;
    return { ...task, prepare: { ...prepare, inTurn }, secrets: secrets && { ...secrets, inTurn } };
  });
}

function restartsEntry({ facts, prepare, secrets }: Task): boolean {
  const { spec } = prepare;
  const keepsEntry = spec.state === "present" && spec.services.some(({ name }) => name === "entry");
  if (!keepsEntry || facts?.services["entry"]?.state !== "running") return false;
  return [prepare.decision, secrets?.decision]
    .flatMap((decision) => (decision?.kind === "needed" ? decision.drift : []))
    .some(({ kind, name }) => name !== undefined && name === RESTARTING[kind]);
}
