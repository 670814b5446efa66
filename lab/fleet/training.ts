/** One round of training on a new lab, which shows that the fleet can do its job. */

import { readFileSync } from "node:fs";
import { loadInventory } from "../../hosts/inventory";
import { isAlive, type Machine } from "../hosts/machine";
import { type Lab } from "./lab";
import { LabError } from "./labError";
import { type Progress } from "./progress";
import { until } from "./until";

const CONFIG = { board_type: "square8", num_players: 2 };
const DATA_FOLDER = "data/training";
const DATA = `${DATA_FOLDER}/square8_2p.npz`;
const MODEL = "models/candidate_square8_2p.pth";
const LOG = "logs/p2p_orchestrator.log";
/** The daemon's log lines after which no model will come. */
const FAILURES = "\\[ModelFetch\\] failed|\\[WorkQueue\\] .* failed";
const DEADLINE_SECONDS = 180;
const POLL_MILLISECONDS = 1_000;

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

/**
 * Gives the leader training data, queues a job for a container, and waits for the model. The daemons move both files.
 * @returns null if the lab has no container that trains
 * @throws LabError "failed" unless there is one leader and the model reaches it unchanged
 */
export async function trainOnce(lab: Lab, progress: Progress): Promise<TrainedModel | null> {
  const containers = trainingContainers(lab);
  if (containers.length === 0) return null;
  const { leader, nodes } = await waitForLeader(lab);
  const worker = containers.find(({ name }) => name !== leader.name && nodes.includes(name));
  if (worker === undefined) throw failure(lab, leader, "no container's daemon follows the leader");
  progress.step(`training: ${leader.name} leads; queueing a job for ${worker.name}`);
  await queueTraining(lab, leader, worker);
  const sha256 = await waitForModel(lab, leader, worker);
  if (sha256 !== (await checksum(lab, worker)))
    throw failure(lab, leader, `${MODEL} differs between ${worker.name} and ${leader.name}`);
  return { leader: leader.name, worker: worker.name, model: MODEL, sha256 };
}

function trainingContainers(lab: Lab): Machine[] {
  const hosts = loadInventory(readFileSync(lab.inventory, "utf8"), lab.inventory).fleet?.hosts;
  return lab.machines
    .filter((machine) => isAlive(machine) && machine.kind !== "systemd" && machine.gpus)
    .filter(
      ({ name }) => hosts?.get(name)?.p2pEnabled && hosts.get(name)?.trainingEnabled !== false,
    );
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

async function queueTraining(lab: Lab, leader: Machine, worker: Machine): Promise<void> {
  const write = `mkdir -p ${DATA_FOLDER} && head -c 262144 /dev/urandom > ${DATA}`;
  if ((await inCheckout(lab, leader, write)) === null)
    throw failure(lab, leader, `cannot write ${DATA} on ${leader.name}`);
  const work = { work_type: "training", config: { ...CONFIG, target_node: worker.name } };
  if ((await request(lab, leader, "/work/add", work)) === null)
    throw failure(lab, leader, `${leader.name} did not accept the job`);
}

/** @returns the checksum of the leader's copy */
async function waitForModel(lab: Lab, leader: Machine, worker: Machine): Promise<string> {
  let lastError = "";
  const look = async (): Promise<string | null> => {
    const found = await checksum(lab, leader);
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

async function checksum(lab: Lab, machine: Machine): Promise<string | null> {
  return (await inCheckout(lab, machine, `sha256sum ${MODEL}`))?.split(" ")[0] ?? null;
}

/** Runs a script as the daemon's user. @returns its output, or null if it fails */
async function inCheckout(lab: Lab, machine: Machine, script: string): Promise<string | null> {
  const asUser = ["setpriv", `--reuid=${machine.user}`, `--regid=${machine.user}`, "--init-groups"];
  const shell = ["sh", "-c", `cd "$1" && ${script}`, "sh", machine.checkout ?? "."];
  const { code, stdout } = await lab.inside(machine.name, [...asUser, ...shell]);
  return code === 0 ? stdout : null;
}

/** Asks a host's daemon; a body makes it a POST. @returns null unless it answers with success */
async function request<T>(
  lab: Lab,
  machine: Machine,
  path: string,
  body?: object,
): Promise<T | null> {
  const data = body === undefined ? [] : ["--json", JSON.stringify(body)];
  const url = `http://127.0.0.1:${machine.port}${path}`;
  const curl = ["curl", "--silent", "--fail", "--max-time", "20", ...data, url];
  const { code, stdout } = await lab.inside(machine.name, curl);
  return code === 0 ? (JSON.parse(stdout) as T) : null;
}

function failure(lab: Lab, host: Machine, text: string): LabError {
  const hint = `See: npx fleet lab logs --id ${lab.id} ${host.name}`;
  return new LabError("failed", `training failed: ${text}\n${hint}`);
}
