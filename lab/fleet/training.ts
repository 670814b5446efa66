/** One job of training on a lab: a container trains, and the leader fetches its model. */

import { type Machine } from "../hosts/machine";
import { type Lab } from "./lab";
import { LabError } from "./labError";
import { checksum, inCheckout, request } from "./onHosts";
import { until } from "./until";

const CONFIG = { board_type: "square8", num_players: 2 };
export const CONFIG_NAME = "square8_2p";
const DATA_FOLDER = "data/training";
const DATA = `${DATA_FOLDER}/${CONFIG_NAME}.npz`;
const MODEL = `models/candidate_${CONFIG_NAME}.pth`;
const LOG = "logs/p2p_orchestrator.log";
/** The daemon's log lines after which no model will come. */
const FAILURES = "\\[ModelFetch\\] failed|\\[WorkQueue\\] .* failed";
export const DEADLINE_SECONDS = 180;
export const POLL_MILLISECONDS = 1_000;

/** A model that has the same checksum on the worker that made it and on the leader. */
export interface TrainedModel {
  readonly leader: string;
  readonly worker: string;
  /** Relative to the checkout. */
  readonly model: string;
  readonly sha256: string;
}

/** What a daemon's /health says about leadership. */
export interface LeaderView {
  readonly node_id: string;
  readonly role: string;
  readonly leader_id: string | null;
}

/** The leader, if exactly one node leads and all others follow it; else null. */
export function agreedLeader(views: readonly LeaderView[]): string | null {
  const [leader, ...rivals] = views.filter(({ role }) => role === "leader");
  if (leader === undefined || rivals.length > 0) return null;
  return views.every(({ leader_id }) => leader_id === leader.node_id) ? leader.node_id : null;
}

/** The leader, the container that works, and all nodes that follow the leader. */
export interface Roles {
  readonly leader: Machine;
  readonly worker: Machine;
  readonly followers: readonly Machine[];
}

/**
 * Gives the leader training data, queues a job for a container, and waits for the model. The daemons move both files,
 * so this needs neither the loop nor copies.
 * @throws LabError "failed" with the reason
 */
export async function trainOnce(lab: Lab, container: string): Promise<TrainedModel> {
  const roles = await findRoles(lab, container);
  const write = `mkdir -p ${DATA_FOLDER} && head -c 262144 /dev/urandom > ${DATA}`;
  if ((await inCheckout(lab, roles.leader, write)) === null)
    throw failure(lab, roles.leader, `cannot write ${DATA} on ${roles.leader.name}`);
  await queueJob(lab, roles, "training");
  return fetchedModel(lab, roles);
}

/** Waits for a single leader. @throws LabError "failed" without one, or if the container does not follow it */
export async function findRoles(lab: Lab, container: string): Promise<Roles> {
  const { leader, nodes } = await waitForLeader(lab);
  const followers = lab.machines.filter(({ name }) => name !== leader.name && nodes.includes(name));
  const worker = followers.find(({ name }) => name === container);
  if (worker !== undefined) return { leader, worker, followers };
  throw failure(lab, lab.machine(container), `${container}'s daemon does not follow the leader`);
}

export async function queueJob(lab: Lab, { leader, worker }: Roles, type: string): Promise<void> {
  const work = { work_type: type, config: { ...CONFIG, target_node: worker.name } };
  if ((await request(lab, leader, "/work/add", work)) === null)
    throw failure(lab, leader, `${leader.name} did not accept the job`);
}

/** Waits until the leader has the model that the worker trained. @throws LabError "failed" with the reason */
export async function fetchedModel(lab: Lab, { leader, worker }: Roles): Promise<TrainedModel> {
  const sha256 = await waitForModel(lab, leader, worker);
  if (sha256 !== (await checksum(lab, worker, MODEL)))
    throw failure(lab, leader, `${MODEL} differs between ${worker.name} and ${leader.name}`);
  return { leader: leader.name, worker: worker.name, model: MODEL, sha256 };
}

async function waitForLeader(lab: Lab): Promise<{ leader: Machine; nodes: string[] }> {
  let views: LeaderView[] = [];
  const look = async (): Promise<string | null> => {
    const answers = await Promise.all(
      lab.machines
        .filter(({ name }) => lab.isUp(name))
        .map((machine) => request<LeaderView>(lab, machine, "/health")),
    );
    views = answers.filter((view) => view !== null);
    return agreedLeader(views);
  };
  const name = await until(look, DEADLINE_SECONDS * 1000, POLL_MILLISECONDS);
  if (name !== null) return { leader: lab.machine(name), nodes: views.map((view) => view.node_id) };
  const seen = views.map((view) => `${view.node_id} names ${view.leader_id ?? "nobody"}`);
  throw new LabError(
    "failed",
    `training failed: no single leader after ${DEADLINE_SECONDS} s: ${seen.join(", ") || "no daemon answers"}`,
  );
}

/** @returns the checksum of the leader's copy */
async function waitForModel(lab: Lab, leader: Machine, worker: Machine): Promise<string> {
  let lastError = "";
  const look = async (): Promise<string | null> => {
    const found = await checksum(lab, leader, MODEL);
    if (found !== null) return found;
    const errors = await inCheckout(lab, leader, `grep -E '${FAILURES}' ${LOG}`);
    if (errors === null) return null;
    lastError = errors.trim().split("\n").at(-1) ?? "";
    // The leader retries a failed job, but never a failed fetch.
    const queue = await request<{ by_status: { failed?: number } }>(lab, leader, "/work/status");
    if (queue?.by_status.failed || errors.includes("[ModelFetch]"))
      throw failure(
        lab,
        leader,
        `no model from ${worker.name} reached ${leader.name}: ${lastError}`,
      );
    return null;
  };
  const sha256 = await until(look, DEADLINE_SECONDS * 1000, POLL_MILLISECONDS);
  if (sha256 !== null) return sha256;
  const text = `no model from ${worker.name} reached ${leader.name} within ${DEADLINE_SECONDS} s`;
  throw failure(lab, worker, lastError === "" ? text : `${text}: ${lastError}`);
}

export function failure(lab: Lab, host: Machine, text: string): LabError {
  const hint = `See: npx fleet lab logs --id ${lab.id} ${host.name}`;
  return new LabError("failed", `training failed: ${text}\n${hint}`);
}
