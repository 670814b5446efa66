/**
 * A deleted entry revokes its host, but a bad merge deletes entries too. This finds the missing hosts that keep their
 * certificates, devices and tunnels, because their entries seem to be lost by mistake.
 * Example: four of seven entries are gone. The voters still hear c4 and c5, which lose nothing. The dead c6 and c7 are
 * revoked.
 * Rules: docs/operate/hosts.md#pausing-or-removing-a-host
 */

import { setTimeout as sleep } from "node:timers/promises";
import { findingsOfMisplaced } from "../../../hosts/misplacedHosts";
import { type Facts } from "../../host/facts";
import { hostList } from "../../shared/hostList";
import { ALLOW_CUT_OFF, isSet } from "../common/overrides";
import { condition } from "../conditions/catalogue";
import { hold } from "../conditions/hold";
import { type Notice, notice } from "../conditions/notice";
import { fixThenUp } from "../conditions/step";
import { droppedHosts, signsOfCut, wasDeployed } from "../run/dropped";
import { holdTask } from "../run/holdTask";
import { type RunStart } from "../run/hooks";
import { PARTIAL_RUN } from "../run/leftOut";
import { restarts, type Task } from "../run/task";
import { isAlive, seesAlive } from "../voters/quorum";
import { formerName } from "./machines";

const HOSTS_VANISHED = condition({
  code: "hosts-vanished",
  light: "yellow",
  scope: "restart",
  cause: "limited",
  text: "Hosts that may still run are missing from the inventory, and keep their access.",
  remedy:
    "restore their entries, with status: retired if they are to leave, or use --allow-cut-off",
  step: () => ({
    ...fixThenUp(
      "Restore the missing entries, with status: retired for each host that is to leave",
    ),
    or: [{ advice: "revoke these hosts as they are", up: { variables: [ALLOW_CUT_OFF] } }],
    urgency: "fleet",
    covers: { codes: [PARTIAL_RUN.code] },
  }),
});

const SHOWN_HOSTS = 12;
const LONGEST_WAIT_SECONDS = 60;

interface Witnesses {
  /** Probes these hosts. With `p2p:probe: off`, none answers. */
  readonly ask: (names: readonly string[]) => Promise<ReadonlyMap<string, Facts>>;
  readonly isPreview: boolean;
}

/** Returns the hosts that are spared. It asks hosts only if the file looks cut short. */
export async function findVanished(start: RunStart, witnesses: Witnesses): Promise<string[]> {
  const { ask } = witnesses;
  const { config, inventory, plan, previous } = start;
  if (config.state === "absent" || isSet(ALLOW_CUT_OFF)) return [];
  const missing = droppedHosts(plan, previous.hosts);
  const voters = [...(previous.voters ?? []), ...plan.voters.declared];
  const isMisplaced = (name: string) => findingsOfMisplaced(name, inventory.findings).length > 0;
  // A host stays spared when other edits bring the share of the missing ones below a third.
  const suspectsAmong = (names: readonly string[]): readonly string[] =>
    signsOfCut(names, previous.hosts, voters) === undefined
      ? names.filter((name) => previous.hosts[name]?.vanished || isMisplaced(name))
      : names;
  if (suspectsAmong(missing).length === 0) return [];

  const hosts = [...plan.hosts.values()].flatMap(({ name, action }) =>
    action === "deploy" ? name : [],
  );
  // A new entry may be a missing host under another name.
  const isAskedFirst = (name: string): boolean =>
    voters.includes(name) || !wasDeployed(previous.hosts[name]);
  const first = await ask(hosts.filter(isAskedFirst));
  const renamed = [...first].map(([name, facts]) => formerName(name, facts, plan));
  const ofVoters = new Map([...first].filter(([name]) => voters.includes(name)));
  const unrenamed = suspectsAmong(missing.filter((name) => !renamed.includes(name)));
  const lost = await lostLeader(start, unrenamed, ofVoters, witnesses);
  const suspects = unrenamed.filter((name) => name !== lost || isMisplaced(name));
  if (suspects.length === 0) return [];

  const heard =
    heardBy(ofVoters, suspects) ??
    heardBy(await ask(hosts.filter((name) => !isAskedFirst(name))), suspects) ??
    suspects;
  return suspects.filter((name) => heard.includes(name) || isMisplaced(name));
}

/** Returns the recorded leader, if it is among the suspects, has a successor, and no voter's forwarder reaches it. */
async function lostLeader(
  { config, plan, previous }: RunStart,
  suspects: readonly string[],
  voters: ReadonlyMap<string, Facts>,
  { ask, isPreview }: Witnesses,
): Promise<string | undefined> {
  const leader = previous.leader?.node;
  if (!leader || !suspects.includes(leader) || plan.coordinator === null) return undefined;
  // A preview that asks no host leaves the question to the update.
  if (!config.probe) return isPreview ? leader : undefined;
  const isReached = (answers: ReadonlyMap<string, Facts>): boolean | undefined => {
    const views = [...answers.values()].flatMap(({ paths }) => paths?.watched[leader] ?? []);
    return views.length === 0 ? undefined : views.some(({ up }) => up.length > 0);
  };
  const isReachedNow = isReached(voters);
  if (isReachedNow === false) return leader;
  if (!isReachedNow || !config.paths) return undefined;
  // The leader may have died a moment ago, and forwarders give up a path only after several misses.
  const { misses, standbySeconds, timeoutSeconds } = config.paths;
  await sleep(Math.min(misses * (standbySeconds + timeoutSeconds), LONGEST_WAIT_SECONDS) * 1000);
  return isReached(await ask([...voters.keys()])) === false ? leader : undefined;
}

/** Returns the nodes that any of these hosts' daemons hears, or undefined if none of them lists its peers. */
function heardBy(
  answers: ReadonlyMap<string, Facts>,
  nodes: readonly string[],
): string[] | undefined {
  const witnesses = [...answers].filter(
    ([name, facts]) => facts.status?.error === null && seesAlive(name, facts, name) !== undefined,
  );
  if (witnesses.length === 0) return undefined;
  return nodes.filter((node) => witnesses.some(([name, facts]) => seesAlive(name, facts, node)));
}

/** Holds the restart of a running daemon while a voter is missing, because the daemon would come back without that peer. */
export function holdForVanished(task: Task, { vanished = [], plan }: RunStart): Task {
  const voter = vanished.find((name) => plan.voters.declared.includes(name));
  if (voter === undefined) return task;
  const isRunning = task.activate.spec.state === "present" && isAlive(task.name, task.facts);
  return isRunning && restarts(task)
    ? holdTask(task, hold(HOSTS_VANISHED, `the voter ${voter} has no entry`))
    : task;
}

export function vanishedNotices({ vanished = [] }: RunStart): Notice[] {
  const reason = `the inventory file may have been cut short, so each of these hosts keeps its certificate, device and tunnel: ${hostList(vanished, SHOWN_HOSTS)}`;
  return vanished.length === 0 ? [] : [notice(HOSTS_VANISHED, reason)];
}
