/** `fleet restart --service` restarts one of the team's services. No daemon restarts, so the quorum plays no part. */

import { judgeServices } from "../../components/features/services/status";
import { sshConnector } from "../../components/host/sshConnector";
import { suggestFrom } from "../../hosts/suggestions";
import { approve, interruptibly } from "../shared/restarts/approval";
import {
  type HostSelection,
  partition,
  type Reached,
  runAgent,
} from "../shared/restarts/hostSelection";
import { type RestartOptions } from "../shared/restarts/options";
import {
  hasEnded,
  type HostResult,
  INTERRUPT_NOTICE,
  type OperationReport,
  resultOf,
  tell,
} from "../shared/restarts/results";
import { runWaves } from "../shared/restarts/waves";
import { UsageError } from "../shared/terminal/usageError";

const NO_VOTES = {
  whyRefused: () => Promise.resolve(undefined),
  waitUntilCounted: () => Promise.resolve(true),
};

function planFor(service: string, { host: { name: host }, facts }: Reached): HostResult {
  const found = judgeServices(facts).find(({ name }) => name === service);
  if (!found) return { host, outcome: "unchanged", detail: `it has no service ${service}` };
  if (found.state === "standby")
    return { host, outcome: "unchanged", detail: `${service} stays stopped: ${found.detail}` };
  return { host, outcome: "planned", detail: `service ${service}, which is ${found.state}` };
}

/**
 * Restarts the service on the chosen hosts.
 * @throws UsageError if all hosts have answered, and none has the service
 */
export async function restartService(
  selection: HostSelection,
  service: string,
  options: RestartOptions,
): Promise<OperationReport> {
  if (options.endJobs) throw new UsageError("--service restarts no daemon: omit --end-jobs");
  const probes = await selection.survey(selection.chosen.map(({ name }) => name));
  const { reached, unusable } = partition(selection.chosen, probes);
  const known = reached.flatMap(({ facts }) => judgeServices(facts).map(({ name }) => name));
  if (!known.includes(service) && unusable.length === 0)
    throw new UsageError(
      `none of these hosts has the service ${JSON.stringify(service)}`,
      suggestFrom(known)(service).hint ?? `They have: ${[...new Set(known)].join(", ") || "none"}.`,
    );
  const plan = [...reached.map((one) => planFor(service, one)), ...unusable];
  const unconfirmed = { confirmed: false, interrupted: false, hosts: plan, advice: [] };
  if (hasEnded(unconfirmed, options) || !(await approve("restart", plan, options)))
    return unconfirmed;
  const connector = sshConnector(selection.settings.probeParallel);
  const act = async (name: string): Promise<HostResult> => {
    const { host, facts } = reached.find((one) => one.host.name === name) as Reached;
    tell(name, `restarting ${service}`);
    const result = await runAgent(host, facts, "restart", { service }, connector);
    return resultOf(name, result, `restarted ${service}`);
  };
  const worker = plan.filter(({ outcome }) => outcome === "planned").map(({ host }) => host);
  return interruptibly(INTERRUPT_NOTICE, async (signal) => {
    const { maxParallel } = selection.settings;
    const results = await runWaves(
      { starting: [], running: [], voter: [], worker },
      {
        act,
        quorumGuard: NO_VOTES,
        effective: [],
        maxParallel,
        allowQuorumLoss: false,
        signal,
        tell,
      },
    );
    await connector.close();
    const hosts = [...results, ...plan.filter(({ outcome }) => outcome !== "planned")];
    return { confirmed: true, interrupted: signal.aborted, hosts, advice: [] };
  });
}
