/** Defines the conditions for which a rollout holds a host back. */

import { condition } from "../conditions/catalogue";

export const TRAINS = condition({
  code: "training",
  light: "yellow",
  scope: "restart",
  cause: "deferred",
  text: "A restart would end a training job.",
  remedy: "run up later, or end the job with --end-jobs",
});

export const EVALUATES = condition({
  code: "evaluation",
  light: "yellow",
  scope: "restart",
  cause: "deferred",
  text: "A restart would end an evaluation.",
  remedy: "let the job finish, or end it with --end-jobs",
});

export const NO_CANARY = condition({
  code: "no-canary",
  light: "policy",
  scope: "restart",
  text: "No worker could try the new code first.",
  remedy: "make a worker available, and include it in the run",
});

export const CODE_REJECTED = condition({
  code: "code-rejected",
  light: "policy",
  scope: "restart",
  text: "A canary has rejected the code.",
  remedy: "fix or revert it, let an idle worker pass the failed check, or use --skip-checks",
});

export const WAITS_FOR_HOST = condition({
  code: "waits-for-host",
  light: "policy",
  scope: "restart",
  text: "Another host has to change first.",
  remedy: "fix the host that the reason names, and run up again",
});

export const ROLLOUT_STOPPED = condition({
  code: "rollout-stopped",
  light: "policy",
  scope: "restart",
  text: "Another host's failure stopped the rollout.",
  remedy: "read that host's error, and fix or revert the change",
});

export const UNPREPARED = condition({
  code: "unprepared",
  light: "policy",
  scope: "restart",
  text: "The host's files or packages could not be installed.",
  remedy: "read its error, and run up again",
});

export const VOTE_NEEDED = condition({
  code: "vote-needed",
  light: "policy",
  scope: "restart",
  alert: "QuorumMarginZero",
  text: "Restarting this voter would break the quorum.",
  remedy:
    "bring back or replace the voter that is down, or accept the interruption with --allow-quorum-loss",
});

export const ROLLED_BACK = condition({
  code: "rolled-back-meanwhile",
  light: "red",
  scope: "restart",
  text: "Somebody has run fleet rollback during this run.",
  remedy: "run fleet rollback again, for the hosts that this run has changed since",
});

export const SPLITS_FLEET = condition({
  code: "splits-fleet",
  light: "red",
  text: "A host that followed the leader has got new code, and leads too.",
  remedy: "go back with fleet rollback",
});
