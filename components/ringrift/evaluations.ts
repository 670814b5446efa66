/** The variables with which RingRift's training loop sends its evaluations to the running daemon. */

/** With this variable, the loop also posts each evaluation to the address in it. It sends no cluster token. */
export const LEADER_URL = "RINGRIFT_LEADER_URL";

/**
 * The loop keeps a twin of every job that it posts. In the daemon's file, the twins would run again after the daemon's
 * next start.
 */
export const QUEUE_FILE = "RINGRIFT_WORK_QUEUE_DB";

/**
 * Nobody takes jobs from the loop's own queue, and the loop posts nothing while that queue is full. It deletes a pending
 * job after 90 minutes, so it would have to add over 1,000 a minute to reach this limit. It has been seen to add 100.
 */
const QUEUE_LIMIT = "100000";

/** @param folder one that only the loop writes to */
export function evaluationVariables(daemonUrl: string, folder: string): Record<string, string> {
  return {
    [LEADER_URL]: daemonUrl,
    [QUEUE_FILE]: `${folder}/work_queue.db`,
    RINGRIFT_WORK_QUEUE_HARD_LIMIT: QUEUE_LIMIT,
  };
}
