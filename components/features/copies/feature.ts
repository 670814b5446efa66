/** Sets up `p2p:copies`, the standby's replica, and the move of the leader's data. Each receiver pulls its files through the transfers. */

import { type Notice } from "../../fleet/conditions/notice";
import { type Feature, type FeatureRun, type RunEnd } from "../../fleet/run/hooks";
import { carriesTransfers } from "../../fleet/settings/transfersMode";
import { assignLeader } from "../../fleet/state/leader";
import { sha256 } from "../../host/digest";
import { copiesNotices } from "./notices";
import { copierProgram, copiesPart } from "./part";
import { refuseEarlyMove } from "./resources/earlyMove";
import { leaderDataNotices, restoreNotices } from "./resources/leaderData";
import { withPrefetch } from "./resources/prefetch";
import { copyRuleNotices } from "./ruleNotices";
import { standbyRules, successorRules } from "./standbyRules";
import { uncoveredStorage } from "./uncovered";

export const copiesFeature: Feature = (start): Promise<FeatureRun> => {
  const { config, plan, previous } = start;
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
  // A failover must not wait for more than the standby keeps.
  const ofLeader = plan.failover && standby ? standby : successorRules(config.standby, former);
  return Promise.resolve({
    staged: new Map([[sha256(copierProgram()), copierProgram()]]),
    // A host outside the plan is the guests' placeholder host. It gets no copier, because guests may use no transfers.
    part: (host) =>
      plan.hosts.has(host.name)
        ? copiesPart(host, config.copies, host.coordinator ? ofLeader : standby)
        : undefined,
    register(tasks) {
      refuseEarlyMove(tasks, start);
      return Promise.resolve(withPrefetch(tasks, former, start));
    },
    finish,
    notices: () => notices,
    outputs: () => Promise.resolve({ copies: Object.keys(config.copies).sort() }),
  });
};
