/**
 * Collects what the hosts report about the rules of `p2p:copies`, for the run's notices.
 * Rules: components/features/copies/README.md
 */

import { type Notice } from "../../fleet/conditions/notice";
import { type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { carriesTransfers } from "../../fleet/settings/transfersMode";
import { askHosts } from "../../host/probe/askHosts";
import { RULES } from "./part";
import { troubleNotices } from "./trouble";

/** Returns the notices about the rules of `p2p:copies`. The standby's copy has its own. */
export async function copyRuleNotices({ tasks }: RunEnd, start: RunStart): Promise<Notice[]> {
  const { config, connector, plan, shardPlan } = start;
  if (!carriesTransfers(config) || !config.probe || config.state === "absent") return [];
  const hosts = [...shardPlan.hosts.values()].filter((host) => host.action === "deploy");
  // A Mac whose sudo needs a password has no task, but its user can read the copier's status.
  const lockedMacs = hosts.filter(({ name, byInstaller }) => byInstaller && !tasks.has(name));
  const asked = await askHosts(lockedMacs, connector, config);
  const reports = hosts.flatMap(({ name: host }) => {
    const { facts = asked.get(host), prepare } = tasks.get(host) ?? {};
    const drift = prepare?.decision.kind === "needed" ? prepare.decision.drift : [];
    const getsNewRules = drift.some(({ name }) => name === RULES);
    return (facts?.transfers.copies?.rules ?? []).map((rule) => ({ ...rule, host, getsNewRules }));
  });
  return troubleNotices(
    reports.filter(({ name }) => name in config.copies),
    plan,
  );
}
