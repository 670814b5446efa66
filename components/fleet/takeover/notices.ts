/** Makes the notices about the old fleet in a takeover. Unlike notes on hosts, the recap never shortens them. Pure. */

import { SECRET_ENV } from "../../host/names";
import { formerId } from "../../host/oldDaemon";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { condition } from "../conditions/catalogue";
import { type Notice, notice } from "../conditions/notice";
import { type RunEnd } from "../run/hooks";
import { oldDaemonAnswers, type Task } from "../run/task";

const OLD_DAEMON_DOWN = condition({
  code: "old-daemon-down",
  light: "yellow",
  text: "You have undone a takeover, and the old daemon does not answer.",
  remedy: "read the old daemon's own log",
});

const SHOWN_HOSTS = 50;

export function newIdNotices({ tasks }: RunEnd): Notice[] {
  const changes = [...tasks.values()].flatMap(({ name, facts }) => {
    const id = formerId(name, facts);
    return id === undefined ? [] : [`from ${id} to ${name}`];
  });
  const reason = `the takeover changes a daemon's ID ${hostList(changes, SHOWN_HOSTS)}`;
  return changes.length === 0 ? [] : [{ light: "green", reason }];
}

/** Names the files that go on starting or killing daemons after a takeover. */
export function keptManagerNotices({ tasks }: RunEnd): Notice[] {
  const found = [...tasks.values()]
    .filter(({ activate }) => activate.spec.state === "present")
    .flatMap(({ name, facts }) => (facts?.keptManagers ?? []).map((one) => ({ ...one, name })));
  return groupBy(
    found,
    ({ file, why }) => `${file} ${why}`,
    ([{ file, why }], alike): Notice => {
      const hosts = hostList([...new Set(alike.map(({ name }) => name))], SHOWN_HOSTS);
      const reason = `${hosts}: ${file} starts or kills the daemon, but ${why}, so it is left alone; take the daemon out of it`;
      return { light: "green", reason };
    },
  );
}

/** Names the managers of the hosts that wait. The plan has only those of the hosts that change. */
export function waitingManagerNotices({ tasks, results }: RunEnd): Notice[] {
  return byHosts(tasks, ({ name, facts, activate: { spec } }) => {
    const decision = results.get(name)?.activateDecision;
    const waits = decision?.kind === "waiting" && decision.cause !== "limited";
    if (!waits || spec.state === "absent" || !spec.takeover || !facts?.competitors.length) return;
    const managers = facts.competitors.map(
      ({ kind, id, detail }) =>
        // A process is named by its program, so that hosts share the note.
        `${kind} ${(kind === "process" && /\((.*?)\)/.exec(detail)?.[1]) || id}`,
    );
    return `its takeover will disable ${managers.join("; ")}`;
  });
}

/** Names the old daemons' variables that no setting gives to the new ones. */
export function lostVariableNotices({ tasks, results }: RunEnd): Notice[] {
  return byHosts(tasks, ({ name, facts, secrets, activate: { spec } }) => {
    const decision = results.get(name)?.activateDecision;
    if (spec.state === "absent" || (decision?.kind === "waiting" && decision.cause === "limited"))
      return;
    if (spec.takeover && facts?.competitors.length && !facts.oldDaemon && !facts.release.good)
      return "the old daemon is down, so its torch and its variables cannot be compared with the new one's";
    const given = (secrets?.spec.files ?? [])
      .filter(({ path }) => path.startsWith(SECRET_ENV))
      .map(({ content }) => JSON.parse(content) as object)
      .concat(spec.release.launch.environment)
      .flatMap((variables) => Object.keys(variables));
    const lost = facts?.oldEnvironment?.variables.filter((one) => !given.includes(one)) ?? [];
    if (lost.length === 0) return;
    return `the new daemon does not get the old one's ${lost.join(", ")}; set those that it needs in p2p:env, p2p_env or p2p:secretEnv`;
  });
}

/** Names the promoted models that are newer on a worker than on the leader, until that worker receives copies. */
export function newerModelNotices({ tasks }: RunEnd, leader: string): Notice[] {
  const ofLeader = tasks.get(leader)?.facts?.holdings?.models;
  const fate =
    "Once copies run, the leader's models replace them, and these move to data/displaced";
  return byHosts(tasks, ({ facts }) => {
    const models = Object.entries(facts?.holdings?.models ?? {});
    if (facts?.transfers.access !== "absent" || models.length === 0) return;
    if (!ofLeader)
      return `some promoted models may be newer than those of ${leader}, which cannot be probed. ${fate}`;
    const newer = models.filter(([file, { modified, fingerprint }]) => {
      const other = ofLeader[file];
      return other && other.fingerprint !== fingerprint && other.modified <= modified;
    });
    if (newer.length === 0) return;
    const files = newer.map(([file]) => `models/${file}`).join(", ");
    return `these models are newer here than on ${leader}: ${files}. ${fate}. To use them instead, copy them to ${leader} first`;
  });
}

/** Names the hosts on which the way back has left no daemon. */
export function wayBackNotices({ tasks, results }: RunEnd): Notice[] {
  const text = "the old managers are back, but the old daemon does not answer; see its own log";
  return byHosts(tasks, ({ name }) =>
    oldDaemonAnswers(results.get(name)) === false ? text : undefined,
  ).map(({ reason }) => notice(OLD_DAEMON_DOWN, reason));
}

/** Returns one note for each text, with all hosts that have it. */
function byHosts(tasks: RunEnd["tasks"], textOf: (task: Task) => string | undefined): Notice[] {
  const found = [...tasks.values()].map((task) => ({ name: task.name, text: textOf(task) ?? "" }));
  return groupBy(
    found.filter(({ text }) => text !== ""),
    ({ text }) => text,
    ([{ text }], alike): Notice => {
      const names = alike.map(({ name }) => name);
      return { light: "green", reason: `${hostList(names, SHOWN_HOSTS)}: ${text}` };
    },
  );
}
