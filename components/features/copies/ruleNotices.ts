/**
 * Collects what the hosts report about the rules of `p2p:copies`, for the run's notices.
 * Rules: components/features/copies/README.md
 */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Notice } from "../../fleet/conditions/notice";
import { type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { carriesTransfers } from "../../fleet/settings/transfersMode";
import { type Facts } from "../../host/facts";
import { askHosts } from "../../host/probe/askHosts";
import { RULES } from "./part";
import { troubleNotices } from "./trouble";

/** Returns the hosts whose copiers a run hears. */
function hostsWithCopier({ config, shardPlan }: RunStart): DeployHostPlan[] {
  if (!carriesTransfers(config) || !config.probe || config.state === "absent") return [];
  return [...shardPlan.hosts.values()].filter((host) => host.action === "deploy");
}

/** A Mac whose sudo needs a password has no task, but its user can read the copier's status. */
export function askLockedMacs({ tasks }: RunEnd, start: RunStart): Promise<Map<string, Facts>> {
  const macs = hostsWithCopier(start).filter(
    ({ name, byInstaller }) => byInstaller && !tasks.has(name),
  );
  return askHosts(macs, start.connector, start.config);
}

/** Returns the notices about the rules of `p2p:copies`. The standby's copy has its own. */
export function copyRuleNotices(
  { tasks }: RunEnd,
  start: RunStart,
  ofMacs: ReadonlyMap<string, Facts>,
): Notice[] {
  const { config, plan } = start;
  const reports = hostsWithCopier(start).flatMap(({ name: host }) => {
    const { facts = ofMacs.get(host), prepare } = tasks.get(host) ?? {};
    const drift = prepare?.decision.kind === "needed" ? prepare.decision.drift : [];
    const getsNewRules = drift.some(({ name }) => name === RULES);
    return (facts?.transfers.copies?.rules ?? []).map((rule) => ({ ...rule, host, getsNewRules }));
  });
  return troubleNotices(
    reports.filter(({ name }) => name in config.copies),
    plan,
  );
}
