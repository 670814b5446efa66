/** What the recap says about the faults of the team's code, and about the loop's evaluations. Pure. */

import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type Notice } from "../../fleet/conditions/notice";
import { hostsOf } from "../../fleet/settings/features/serviceWarnings";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { isLoop } from "../../host/notes/loop";
import {
  adviceFor,
  countDiagnosed,
  FAULTS_PAGE,
  idsOf,
  MEND_TOGETHER,
  whyUnmended,
} from "../../ringrift/advice";
import { LEADER_URL, QUEUE_FILE } from "../../ringrift/evaluations";
import { WRONG_FILE } from "../../ringrift/faults";
import { hostList } from "../../shared/hostList";
import { type Checkouts, faultyCode, type FaultyCode } from "./checkouts";
import { daemonUrl, withWrongFile } from "./evaluations";

const SETTING = "p2p:ringrift.evaluations";
const names = (hosts: readonly string[]): string => hostList(hosts.toSorted(), 3);
const action = (reason: string): Notice => ({ light: "green", reason });
const background = (reason: string): Notice => ({ light: "green", reason, isBackground: true });

/** Names the code that has any of these faults, such as `commit 2aa9f89b0c1d on h1, h2`. */
export function describeCode(all: readonly FaultyCode[], ids: readonly string[]): string {
  const groups = all.filter(({ faults }) => ids.some((id) => faults.includes(id)));
  const commits = new Set(groups.map(({ commit }) => commit));
  const [commit] = commits;
  const code = commits.size === 1 && commit ? `commit ${commit.slice(0, 12)}` : "the code";
  return `${code} on ${names(groups.flatMap(({ hosts }) => hosts))}`;
}

/**
 * Returns at most one line each for the advised edits, the withheld ones, and the diagnosis. A plan cannot know a new
 * commit's faults, so `fleet deploy` ends with these lines if they are new.
 */
export function faultNotices(checkouts: Checkouts, areNew: boolean): Notice[] {
  const groups = faultyCode(checkouts);
  // A worker's edit does harm if the leader's code has the scan, so all hosts are judged together.
  const { edits, withheld, diagnosed } = adviceFor(groups.flatMap(({ faults }) => faults));
  const lines: Notice[] = [];
  if (edits.length > 0)
    lines.push(
      background(
        `${describeCode(groups, idsOf(edits))} needs an edit for ${idsOf(edits).join(", ")}; see ${FAULTS_PAGE}`,
      ),
    );
  if (withheld.length > 0)
    lines.push(background(`in ${describeCode(groups, idsOf(withheld))}, ${whyUnmended(withheld)}`));
  if (diagnosed.length > 0)
    lines.push(
      background(
        `${describeCode(groups, idsOf(diagnosed))} has ${countDiagnosed(diagnosed)}: ${hostList(idsOf(diagnosed), 3)}; ${MEND_TOGETHER}`,
      ),
    );
  return lines.map((one) => ({
    ...one,
    wasShown: !areNew,
    ...(areNew && { isShownByDeploy: true }),
  }));
}

export interface EvaluationState {
  readonly config: Pick<FleetSettings, "ringrift" | "services" | "requireAuth">;
  readonly plan: FleetPlan;
  /** undefined if the leader is not a host of this stack. */
  readonly leader: DeployHostPlan | undefined;
  /** The checkouts as they are after the run. */
  readonly checkouts: Checkouts;
  /** These hosts would evaluate the wrong model file, so the loop's evaluations are not sent to the daemon. */
  readonly withheldFor: readonly string[];
  /** Hosts that get work, and whose code this stack has not seen. */
  readonly unknown: readonly string[];
  /** The notices of the last `up`. @default none */
  readonly lastNotices?: readonly string[];
}

export function evaluationNotices(state: EvaluationState): Notice[] {
  const { config, plan, leader, checkouts } = state;
  if (!leader) return [];
  const loops = Object.values(config.services).filter(
    (service) => isLoop(service.command) && hostsOf(service, plan).includes(leader),
  );
  const faulty = withWrongFile(checkouts);
  if (loops.some(({ env }) => ({ ...leader.environment, ...env })[LEADER_URL]) && faulty.length > 0)
    return [
      action(
        `your ${LEADER_URL} sends the loop's evaluations to code that evaluates the wrong file (${WRONG_FILE} on ${names(faulty)}), so a model that nobody has played can be promoted; remove the variable (${FAULTS_PAGE})`,
      ),
    ];
  if (!config.ringrift?.evaluations) return [];
  // The setting is on by default, also where the team runs its loop by itself.
  if (!Object.values(config.services).some(({ command }) => isLoop(command))) return [];
  if (loops.length === 0)
    return [
      action(`${SETTING} has no effect: no entry of p2p:services runs the loop on the leader`),
    ];
  const withheld = withheldNotice(state, leader, faulty);
  if (withheld) return [withheld];
  const isShared = QUEUE_FILE in leader.environment && loops.some(({ env }) => !env[QUEUE_FILE]);
  return [
    ...(isShared
      ? [
          action(
            `your ${QUEUE_FILE} gives the loop and the daemon one file, so evaluations run again after the daemon's next start; give the loop another one in its env`,
          ),
        ]
      : []),
    ...gapNotices(state, leader, faulty),
  ];
}

function withheldNotice(
  { config, withheldFor, lastNotices = [] }: EvaluationState,
  leader: DeployHostPlan,
  faulty: readonly string[],
): Notice | undefined {
  const withheld = `${SETTING} is withheld`;
  if (daemonUrl(leader, config.requireAuth) === undefined)
    return action(
      `${withheld}: the loop sends no cluster token, so with p2p:requireAuth it needs p2p:paths`,
    );
  if (withheldFor.length === 0 && !faulty.includes(leader.name)) return undefined;
  const harm = `would evaluate the wrong file (${WRONG_FILE} in ${FAULTS_PAGE})`;
  // The hosts differ from run to run while they are on mixed commits.
  const wasShown = lastNotices.some((text) => text.endsWith(harm));
  return faulty.length > 0
    ? { ...background(`${withheld}: ${names(faulty)} ${harm}`), wasShown }
    : action(
        `${withheld}: ${names(withheldFor)} had the fault ${WRONG_FILE} when this run began; the next up turns it on`,
      );
}

/** Names the hosts that may evaluate the wrong file although the loop has the variables. */
function gapNotices(
  { unknown }: EvaluationState,
  leader: DeployHostPlan,
  faulty: readonly string[],
): Notice[] {
  if (unknown.includes(leader.name))
    return [
      background(
        `${SETTING}: this run cannot see the code on ${leader.name}, so that host checks it itself, and sends workers no evaluations if they would test the wrong model (${WRONG_FILE} in ${FAULTS_PAGE})`,
      ),
    ];
  return [
    ...(faulty.length > 0
      ? [
          action(
            `${SETTING} is on, but this run has left ${names(faulty)} with the fault ${WRONG_FILE}; run up again, which updates that code or withholds the evaluations`,
          ),
        ]
      : []),
    ...(unknown.length > 0
      ? [
          background(
            `${SETTING} is on, and assumes that the leader's code also runs on ${names(unknown)}`,
          ),
        ]
      : []),
  ];
}
