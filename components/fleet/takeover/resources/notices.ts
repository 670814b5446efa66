/** Words what a person has to know of the old fleet. Unlike notes on hosts, the recap never shortens these. Pure. */

import { formerId } from "../../../host/oldDaemon";
import { leads } from "../../leader/leadership";
import { hasDaemon } from "../../quorum";
import { groupBy } from "../../report/groupBy";
import { hostList } from "../../report/hostList";
import { type Notice } from "../../report/notice";
import { type RunEnd } from "../../resources/feature";
import { isActivated, type Task } from "../../resources/task";
import { awaitsTakeover } from "../succession";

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

/** Names the daemons that the leader's deployer kills. An old leader has the team's own inventory, and so the logins. */
export function deployerNotices({ tasks, results }: RunEnd, hasLogins: boolean): Notice[] {
  const all = [...tasks.values()];
  const isOldLeader = ({ name, facts }: Task) =>
    awaitsTakeover(facts) && leads(name, facts) && !isActivated(results.get(name));
  const victims = all.filter(({ facts }) => hasDaemon(facts) && facts?.health?.healthy === false);
  if (victims.length === 0 || !(hasLogins || all.some(isOldLeader))) return [];
  const names = hostList(
    victims.map(({ name }) => name),
    SHOWN_HOSTS,
  );
  const reason = `while the leader has the whole inventory, it kills the daemons of ${names} every five minutes, because they call themselves unhealthy; a disk that is 70 % full is enough`;
  return [{ light: "yellow", reason }];
}
