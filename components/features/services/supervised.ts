/** Services that do not run although nothing is wrong with their installation, so that a restart mends nothing. Pure. */

import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { type Notice, notice } from "../../fleet/report/notice";
import { type Task } from "../../fleet/run/task";
import { isInstalledAs } from "../../host/compareParts";
import { type TeamServiceFact } from "../../host/facts/teamServices";
import { teamName } from "../../host/serviceNames";
import { SERVICE_DOWN } from "../../fleet/work/conditions";

const SHOWN_HOSTS = 3;
/** Exits in ten minutes, from which on a crash is no accident. */
const REPEATED = 2;

interface Supervised extends TeamServiceFact {
  readonly name: string;
}

/** Returns those that their supervisor starts again after a crash, and those whose runner waits until they may run. */
function supervisedServices({ activate: { spec }, facts }: Task): Supervised[] {
  if (spec.state === "absent" || facts?.release.current !== spec.digest) return [];
  return (spec.release.services ?? []).flatMap((service) => {
    const name = teamName(service.name);
    const found = facts.teamServices?.[name];
    if (!found?.installed || !["crashed", "stopped"].includes(found.condition)) return [];
    if (["stopped", "failed"].includes(found.installed.state)) return [];
    return isInstalledAs(service, found.installed, facts) ? [{ ...found, name }] : [];
  });
}

/** Takes these services out of a pass's work. A restart would only erase their exits, and count as a repair. */
export function leaveToSupervisors(task: Task): Task {
  const { decision } = task.activate;
  const names = supervisedServices(task).map(({ name }) => name);
  if (decision.kind !== "needed" || names.length === 0) return task;
  const hasOtherWork = decision.drift.some(({ kind, name = "" }) =>
    kind === "team-service" ? !names.includes(name) : kind !== "restart",
  );
  return hasOtherWork
    ? task
    : { ...task, activate: { ...task.activate, decision: { kind: "in-order" } } };
}

/** @param isPass nobody watches the run, so these services are its problems and not only notes */
export function supervisedNotices(tasks: readonly Task[], isPass: boolean): Notice[] {
  const found = tasks.flatMap((task) =>
    supervisedServices(task).map(({ name, condition, exits, why, leaderOnly }) => {
      const keepsCrashing = condition === "crashed" && exits >= REPEATED;
      const crash = keepsCrashing ? "keeps crashing" : "has crashed";
      // What else the run mends there, such as a stopped daemon, may have been the cause.
      const isLeft = task.activate.decision.kind !== "needed";
      const light: Notice["light"] = !isPass ? "green" : keepsCrashing && isLeft ? "red" : "yellow";
      return {
        host: task.name,
        name,
        state: condition === "crashed" ? crash : "waits",
        why,
        light,
        // A service of the leader waits for example behind the fence, and then nothing trains.
        isNews: keepsCrashing || (leaderOnly && condition === "stopped"),
      };
    }),
  );
  return groupBy(
    found,
    ({ name, state, light }) => `${name} ${state} ${light}`,
    ([{ name, state, why, light, isNews }], alike) => {
      const hosts = hostList(alike.map(({ host }) => host).sort(), isPass ? Infinity : SHOWN_HOSTS);
      const reason = `the service ${name} ${state} on ${hosts}: ${why ?? "see its log"}`;
      return { ...notice(SERVICE_DOWN, reason, light), ...(isNews && { isNews }) };
    },
  );
}
