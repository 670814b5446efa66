/** The variables that RingRift's daemon needs for real trainings, as entries of `p2p:env`. */

/** Without this variable, the leader gives up a claim after an hour. */
export const CLAIM_HOURS = "RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS";

export const RINGRIFT_ENV = {
  // The leader takes no result of an expired claim, and counts a claim's age from the job's creation:
  // up to 1.5 hours in the queue, and four of training.
  [CLAIM_HOURS]: "6",
};

/** The daemon and its jobs use these paths of RingRift's repository. */
export const DAEMON_PATHS = ["ai-service", "!ai-service/docs", "!ai-service/tests"];
