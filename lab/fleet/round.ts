/** The whole round on a new lab. The lab asks for one game; the daemons, the loop and the copies do the rest. */

import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { type Machine } from "../hosts/machine";
import { type Lab } from "./lab";
import { checksum, inCheckout } from "./onHosts";
import { type Progress } from "./progress";
import {
  CONFIG_NAME,
  DEADLINE_SECONDS,
  failure,
  fetchedModel,
  findRoles,
  POLL_MILLISECONDS,
  queueJob,
  type TrainedModel,
} from "./training";
import { until } from "./until";

const PROMOTED = `models/canonical_${CONFIG_NAME}.pth`;

/** Paths are relative to the checkout. */
export interface Round extends TrainedModel {
  /** The container's game at the leader. */
  readonly game: string;
  /** The promoted model, which has the same `sha256` on the leader and on all `receivers`. */
  readonly promoted: string;
  readonly receivers: readonly string[];
}

/**
 * @param container the one that plays and trains
 * @throws LabError "failed" with the step that did not happen
 */
export async function goRound(lab: Lab, container: string, progress: Progress): Promise<Round> {
  const roles = await findRoles(lab, container);
  const { leader, worker, followers } = roles;
  const wait = <T>(look: () => Promise<T | null>): Promise<T | null> =>
    until(look, DEADLINE_SECONDS * 1000, POLL_MILLISECONDS);
  const late = (host: Machine, what: string): Error =>
    failure(lab, host, `${what} within ${DEADLINE_SECONDS} s`);

  progress.step(`round: ${leader.name} leads; queueing a game for ${worker.name}`);
  await queueJob(lab, roles, "selfplay");
  const find = `find ${RINGRIFT_COPIES.games.into}/${worker.name} -name games.db | grep -m 1 .`;
  const game = (await wait(() => inCheckout(lab, leader, find)))?.trim();
  if (game === undefined) throw late(worker, `no game of ${worker.name} reached ${leader.name}`);

  progress.step(
    `round: the game is on ${leader.name}, whose loop exports it; the daemon queues training`,
  );
  const trained = await fetchedModel(lab, roles);

  progress.step(`round: ${leader.name} has fetched the model; its loop promotes it`);
  let lacking = [leader, ...followers];
  await wait(async () => {
    const found = await Promise.all(lacking.map((host) => checksum(lab, host, PROMOTED)));
    lacking = lacking.filter((_, index) => found[index] !== trained.sha256);
    return lacking.length === 0 || null;
  });
  if (lacking[0] !== undefined)
    throw late(
      lacking[0],
      `${PROMOTED} did not reach ${lacking.map(({ name }) => name).join(", ")}`,
    );
  progress.step("round: the promoted model is on every worker");
  return { ...trained, game, promoted: PROMOTED, receivers: followers.map(({ name }) => name) };
}
