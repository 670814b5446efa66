/**
 * Failover, the last step of an unattended run. It changes no host: it only records the new leader and its term in the
 * stack, and the next run makes the move. So no host knows of a failover that the stack could forget.
 * Example: a pass of `fleet repair` finds hub-1 lost, and stores hub-2 and term 2 in the output `leader`. If it is
 * killed then, the next pass or `up` still moves the leader to hub-2.
 * Rules: components/fleet/leader/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { type Failover } from "../../../hosts/plan/types";
import { condition } from "../../fleet/conditions/catalogue";
import { factsOf } from "../../fleet/conditions/commandDecision";
import { type Notice, notice } from "../../fleet/conditions/notice";
import { byHand, change } from "../../fleet/conditions/step";
import { commandLine } from "../../fleet/next/commandLine";
import { noteOwnWork, stackName } from "../../fleet/resources/stackRun";
import { type Feature, type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { isActivated, type Task } from "../../fleet/run/task";
import { isUnattended } from "../../fleet/settings/unattended";
import { assignLeader } from "../../fleet/state/leader";
import { isSeenAlive } from "../../fleet/voters/quorum";
import { trustedFactsAmong } from "../../fleet/voters/trustedFacts";
import { type Facts } from "../../host/facts";
import { withoutGpuCheck } from "../../host/probe/types";
import { standbyChoiceOf, standbyFeature } from "../copies/standby/feature";
import {
  type FailoverDecision,
  decideFailover,
  type RepairOutcome,
  whyNoFailover,
} from "./decision";
import { failoverSeconds } from "./fence";
import { describeFailover, failoverFact } from "./text";

const FAILED_OVER = condition({
  code: "failed-over",
  light: "yellow",
  text: "A failover has made the standby lead.",
  remedy: "make it the inventory's leader with fleet leader",
  step: () => byHand("Make the new leader the inventory's leader, once it has taken over"),
});

const NO_FAILOVER = condition({
  code: "no-failover",
  light: "red",
  text: "The leader is down, and the standby may not take over, or not yet.",
  remedy: "bring the leader back, or move it with fleet leader",
  step: ({ command }) => ({
    ...byHand("Bring the leader back"),
    urgency: "leader",
    or: [{ advice: "see which host can take the lead", command: command("leader") }],
  }),
});

export const failoverFeature: Feature = (start, before = []) => {
  const { config, plan } = start;
  // Of several stacks, the one with the voters decides.
  if (config.state !== "present" || config.fromVoters) return Promise.resolve({});
  const standby = () => standbyChoiceOf(before).standby?.host;
  let failover = plan.failover;
  let decision: FailoverDecision = { kind: "none" };
  return Promise.resolve({
    register: (tasks) => Promise.resolve(plan.failover ? withCutOff(tasks, start) : tasks),
    finish: async (end) => {
      if (!config.failover || !isUnattended()) return;
      decision = await decide(start, end, standby(), failoverSeconds(config.failover));
      if (decision.kind !== "promote") return;
      if (pulumi.runtime.isDryRun()) return noteOwnWork();
      const at = new Date().toISOString().replace(/\.\d+Z$/, "Z");
      failover = { from: decision.from, to: decision.to, at };
    },
    notices: () =>
      [...decisionNotices(decision), ...settingNotices(start, failover, standby())].map(
        (notice) => ({
          ...notice,
          isNews: true,
        }),
      ),
    // If an earlier run has recorded the failover, the plan has it, and `leader` names the new leader already. One that
    // this run has just decided is not in the plan, so its leader and its new term are assigned here.
    outputs: (_, { leader }) =>
      Promise.resolve(
        failover && leader
          ? {
              leader: { ...(plan.failover ? leader : assignLeader(failover.to, leader)), failover },
            }
          : {},
      ),
  });
};
failoverFeature.needs = [standbyFeature];

/** Marks an old leader that no voter hears. Otherwise nobody would lead while the run waits in vain for its vote. */
function withCutOff(tasks: readonly Task[], { shardPlan }: RunStart): readonly Task[] {
  const trustedFacts = trustedFactsAmong(shardPlan, tasks);
  return tasks.map((task) =>
    task.handover === "from" && !isSeenAlive(task.name, trustedFacts)
      ? { ...task, isCutOff: true }
      : task,
  );
}

/** Decides whether the standby takes over. The run may have taken minutes, so a yes is checked with a new probe. */
async function decide(
  start: RunStart,
  end: RunEnd,
  standby: string | undefined,
  afterSeconds: number,
): Promise<FailoverDecision> {
  const decideFrom = (facts: (host: string) => Facts | undefined): FailoverDecision =>
    decideFailover({
      plan: start.plan,
      standby,
      afterSeconds,
      facts,
      outcome: (host) => repairOutcomeOf(host, end),
    });
  const first = decideFrom((host) => end.tasks.get(host)?.facts);
  if (first.kind !== "promote" || pulumi.runtime.isDryRun()) return first;
  const { probeParallel: parallel, probeSeconds } = start.config;
  const targets = [...end.tasks.values()]
    .filter(({ name, isVoter, facts }) => facts && (isVoter || name === first.from))
    .flatMap(({ target }) => (target ? withoutGpuCheck(target) : []));
  const probes = await start.connector.probe(targets, { parallel, longest: probeSeconds * 1000 });
  return decideFrom((host) => factsOf(probes.get(host)));
}

function repairOutcomeOf(host: string, { tasks, results }: RunEnd): RepairOutcome {
  const [task, result] = [tasks.get(host), results.get(host)];
  if (!task?.facts || !result || task.activate.decision.kind === "in-order") return "none";
  // A command that changes only files says nothing about the daemon.
  if (task.keepsRunning) return "none";
  // The daemon counts as started even if one of the team's services has failed there.
  if (isActivated(result)) return "started";
  return result.activateDecision.kind === "waiting" && !task.isGivenUp ? "waiting" : "failed";
}

function decisionNotices(decision: FailoverDecision): Notice[] {
  if (decision.kind === "none") return [];
  if (decision.kind !== "promote")
    return [
      notice(
        NO_FAILOVER,
        `no failover: ${decision.why}`,
        decision.kind === "wait" ? "yellow" : "red",
      ),
    ];
  const verb = pulumi.runtime.isDryRun() ? "would take" : "takes";
  return [notice(FAILED_OVER, `failover: ${decision.why}, so ${decision.to} ${verb} over`)];
}

function overruledNotice(failover: Failover): Notice {
  const choose = (host: string) => commandLine({ stack: stackName() }, "leader", host, "--write");
  const step = {
    ...change(`Write the new leader ${failover.to} into the inventory`, choose(failover.to)),
    or: [{ advice: `move the lead back to ${failover.from}`, command: choose(failover.from) }],
    urgency: "leader",
  } as const;
  return {
    ...notice(FAILED_OVER, describeFailover(failover)),
    short: failoverFact(failover),
    step,
  };
}

function settingNotices(
  { config, plan }: RunStart,
  failover: Failover | undefined,
  standby: string | undefined,
): Notice[] {
  if (failover) return [overruledNotice(failover)];
  // After a move to the standby, another notice has the step that chooses the next one.
  if (!config.failover || standby === plan.coordinator) return [];
  const why = config.repair
    ? whyNoFailover(plan, standby)
    : "it is a step of fleet repair, which needs p2p:repair";
  return why === undefined
    ? []
    : [{ light: "green", reason: `p2p:failover has no effect: ${why}` }];
}
