/** Sets up `p2p:copies` and the standby's replica. Each receiver pulls its files through the transfers. */

import { type Notice } from "../../fleet/conditions/notice";
import { type Feature, type FeatureRun, type RunEnd } from "../../fleet/run/hooks";
import { carriesTransfers } from "../../fleet/settings/transfersMode";
import { assignLeader } from "../../fleet/state/leader";
import { trustedFactsAmong } from "../../fleet/voters/trustedFacts";
import { sha256 } from "../../host/digest";
import { copiesNotices } from "./notices";
import { copierProgram, copiesPart } from "./part";
import { copyRuleNotices, leaderDataNotices, restoreNotices, withPrefetch } from "./resources";
import { standbyRules } from "./standbyRules";
import { uncoveredStorage } from "./uncovered";

export const copiesFeature: Feature = (start): Promise<FeatureRun> => {
  const { config, connector, plan, previous } = start;
  const warnings =
    config.state === "present" ? copiesNotices(config, plan, previous.knowsCopies === true) : [];
  const notices = warnings.map((reason): Notice => ({ light: "green", reason }));
  if (config.state === "present")
    notices.push(...uncoveredStorage(start.text, start.shardPlan, config));
  const finish = async (end: RunEnd): Promise<void> => {
    const ofCopies = await copyRuleNotices(end, start);
    notices.push(...leaderDataNotices(end, start), ...ofCopies, ...restoreNotices(end));
  };
  if (!carriesTransfers(config)) return Promise.resolve({ finish, notices: () => notices });
  const former = assignLeader(plan.coordinator, previous.leader).movedFrom.map(({ host }) => host);
  const standby = config.standby ? standbyRules(config.standby, former) : undefined;
  return Promise.resolve({
    staged: new Map([[sha256(copierProgram()), copierProgram()]]),
    // A host outside the plan is the guests' placeholder host. It gets no copier, because guests may use no transfers.
    part: (host) =>
      plan.hosts.has(host.name) ? copiesPart(host, config.copies, standby) : undefined,
    register: (tasks) => {
      if (!standby) return Promise.resolve(tasks);
      const isFailover = plan.failover !== undefined;
      const trustedFacts = trustedFactsAmong(start.shardPlan, tasks);
      return Promise.resolve(withPrefetch(tasks, former, connector, isFailover, trustedFacts));
    },
    finish,
    notices: () => notices,
    outputs: () => Promise.resolve({ copies: Object.keys(config.copies).sort() }),
  });
};
