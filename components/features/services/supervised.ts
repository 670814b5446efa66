/** Handles the team's services that are down although they are installed correctly. A restart would not help them. Pure. */

import { type Notice, notice } from "../../fleet/conditions/notice";
import { type Task } from "../../fleet/run/task";
import { SERVICE_DOWN } from "../../fleet/work/conditions";
import { isInstalledAs } from "../../host/compareParts";
import { type TeamServiceFact } from "../../host/facts/teamServices";
import { teamName } from "../../host/serviceNames";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";

const SHOWN_HOSTS = 3;
/** A service that has exited this often within ten minutes counts as crashing repeatedly. */
const REPEATED = 2;

interface Supervised extends TeamServiceFact {
  readonly name: string;
}

/** Returns the host's services that will start by themselves: after a crash, or once their runner lets them. */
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

/** Keeps `fleet repair` from restarting such services, which would only reset their count of exits and pass for a repair. */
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

/** Reports such services. Under `fleet repair` (`isPass`) nobody reads notes, so there they make the run yellow or red. */
export function supervisedNotices(tasks: readonly Task[], isPass: boolean): Notice[] {
  const found = tasks.flatMap((task) =>
    supervisedServices(task).map(({ name, condition, exits, why, leaderOnly }) => {
      const keepsCrashing = condition === "crashed" && exits >= REPEATED;
      const crash = keepsCrashing ? "keeps crashing" : "has crashed";
      // If the run repairs something else on the host, such as a stopped daemon, that may end the crashes.
      const isLeft = task.activate.decision.kind !== "needed";
      const light: Notice["light"] = !isPass ? "green" : keepsCrashing && isLeft ? "red" : "yellow";
      return {
        host: task.name,
        name,
        state: condition === "crashed" ? crash : "waits",
        why,
        light,
        // While a service of the leader waits, nothing trains, so that is reported too.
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
