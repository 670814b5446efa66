/**
 * After a rollback, a checkout with the former pin would bring the bad release back. This holds the restarts that would,
 * until somebody asks for that release by name. Everything else goes on, such as the revocation of a host.
 * Example: the fleet was rolled back from B, and CI runs `up` with B pinned. No daemon changes. `fleet deploy B` ships it.
 * Rules: components/fleet/deploys/README.md#withdrawn-releases
 */

import { isSet } from "../../fleet/common/overrides";
import { condition } from "../../fleet/conditions/catalogue";
import { hold } from "../../fleet/conditions/hold";
import { TRAINS } from "../../fleet/conditions/rolloutHolds";
import { change, fixThenUp } from "../../fleet/conditions/step";
import { Deploys } from "../../fleet/deploys/deploys";
import { type History } from "../../fleet/deploys/history";
import { isNamedCommit } from "../../fleet/deploys/namedCommit";
import { commandLine } from "../../fleet/next/commandLine";
import { type NextStep } from "../../fleet/next/nextStep";
import { stackName } from "../../fleet/resources/stackRun";
import { holdTask } from "../../fleet/run/holdTask";
import { type Feature } from "../../fleet/run/hooks";
import { type Task } from "../../fleet/run/task";
import { hostReportsOf } from "../../fleet/run/taskReports";
import { VerdictTracker } from "../../fleet/run/verdictTracker";
import { isUnattended } from "../../fleet/settings/unattended";
import { isStillPending } from "../../host/facts/pending";
import { bringsNewCode, undoesRollback } from "../../host/restart";

/** Only this override lifts the hold. `p2p:rollout.skipChecks` was not set with this release in mind. */
const SKIP_CHECKS = "P2P_SKIP_CHECKS";

const RELEASE_WITHDRAWN = condition({
  code: "release-withdrawn",
  light: "policy",
  scope: "restart",
  // A host that has yet to go back needs no command, but this run must not cancel its switch, or record a deploy there.
  prevails: true,
  text: "The run would undo a rollback.",
  remedy:
    "pin the earlier commit, or revert the change; fleet deploy COMMIT or --skip-checks ships it again",
  step: ({ names }) => ({
    ...fixThenUp(`Revert the change that was rolled back on ${names}`),
    or: [{ advice: "undo the rollback", up: { variables: [SKIP_CHECKS] } }],
  }),
});

const short = (commit: string): string => commit.slice(0, 7);

export const withdrawnFeature: Feature = (start) => {
  const { config, previous } = start;
  const commit = config.source?.commit ?? null;
  if (isSet(SKIP_CHECKS) || isNamedCommit(commit)) return Promise.resolve({});
  let steps: NextStep[] = [];
  return Promise.resolve({
    register(tasks) {
      const reports = hostReportsOf(start, tasks);
      // By this digest, the verdicts show that a later commit has the same code as a withdrawn one.
      const [content] = reports.agreed(({ daemonCode }) => [daemonCode?.wanted ?? []].flat());
      const { atStart } = new VerdictTracker(tasks, reports, {
        stored: previous.verdicts,
        content,
      });
      const deploys = new Deploys(reports, { verdicts: atStart.code, commit });
      const guarded = tasks.map((task) => {
        const why = whyWithdrawn(task, commit, deploys.on(task.name));
        if (why === undefined) return task;
        return { ...holdTask(task, hold(RELEASE_WITHDRAWN, why)), keepsRunning: false };
      });
      if (guarded.some((task, index) => task !== tasks[index]))
        steps = stepsToPin(commit, deploys.fleet);
      return Promise.resolve(guarded);
    },
    steps: () => steps,
  });
};

/** Returns why the host must not get the run's release, or undefined if it may. */
function whyWithdrawn(task: Task, commit: string | null, history: History): string | undefined {
  const { activate, facts } = task;
  const isLeftAlone = activate.decision.kind === "waiting" && activate.decision.cause === "limited";
  if (!facts || activate.spec.state === "absent" || isLeftAlone) return undefined;
  // A pass of `fleet repair` may start what a host runs already.
  const keepsCode = facts.release.good !== null && !bringsNewCode(activate.spec, facts);
  if (commit !== null && history.isWithdrawnCode(commit) && !(isUnattended() && keepsCode))
    return `a rollback has withdrawn commit ${short(commit)}`;
  // A pass has a hold of its own for the rollbacks of settings.
  if (isUnattended() || history.last?.action !== "rollback") return undefined;
  const { pendingSwitch: pending, release } = facts;
  const isGoingBack = pending?.isRollback && isStillPending(pending);
  const isUndone = isGoingBack
    ? activate.decision.kind === "in-order"
    : release.rolledBackFrom?.ofFleet === history.last.id && undoesRollback(activate.spec, facts);
  return isUndone ? "a rollback has withdrawn these settings" : undefined;
}

/** Returns the step for a withdrawn pin. Its commit is the voters', because a pin reaches every host. */
function stepsToPin(commit: string | null, fleet: History): NextStep[] {
  const wanted = fleet.last?.to.commit;
  if (!commit || !wanted || !fleet.isWithdrawnCode(commit)) return [];
  const deploy = (one: string): string => commandLine({ stack: stackName() }, "deploy", short(one));
  return [
    {
      ...change(`To pin ${short(wanted)}, which the fleet has gone back to`, deploy(wanted)),
      or: [{ advice: `ship ${short(commit)} again`, command: deploy(commit) }],
      urgency: "code",
      isDecisive: true,
      covers: { codes: [RELEASE_WITHDRAWN.code, TRAINS.code] },
    },
  ];
}
