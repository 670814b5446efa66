/** Has the conditions that are found at the end of a run. */

import { condition } from "./catalogue";
import { look, byHand, fixThenUp } from "./step";

export const NO_SINGLE_LEADER = condition({
  code: "no-single-leader",
  light: "red",
  alert: "NoLeader",
  text: "No host leads, or several do.",
  remedy:
    "run fleet up, which restarts extra leaders as followers; replace a dead leader with fleet leader",
  step: ({ leader, inTrouble, command }) =>
    inTrouble.some(({ host }) => host === leader)
      ? undefined
      : look("Find out why the fleet has no leader, or more than one", command("status")),
});

export const NO_QUORUM = condition({
  code: "no-quorum",
  light: "yellow",
  alert: "QuorumLost",
  text: "Too few voters are alive.",
  remedy: "bring voters back; fleet plan shows why a host cannot vote",
  step: ({ inTrouble, command }) =>
    inTrouble.some(({ role }) => role === "voter")
      ? undefined
      : { ...look("See which voters are missing, and why", command("plan")), isConsequence: true },
});

export const NOT_WORKING = condition({
  code: "not-working",
  light: "yellow",
  alert: "PathLost",
  text: "A path, relay or monitor carries no traffic.",
  remedy: "docs/troubleshoot/network.md#causes-of-failed-checks has the remedy for each cause",
  step: ({ command }) =>
    look("See why a path, relay or monitor carries no traffic", command("status")),
});

export const FATAL_NAME = condition({
  code: "fatal-name",
  light: "yellow",
  text: "The daemon would kill a process because of a word in its command line.",
  remedy: "rename what the reason names",
  step: ({ detail }) => byHand(`Rename it: ${detail}`),
});

export const PULUMI_FAILED = condition({
  code: "pulumi-failed",
  light: "red",
  text: "Pulumi itself has failed.",
  remedy: "read its errors above the recap",
});

export const API_FAILED = condition({
  code: "api-failed",
  light: "red",
  text: "A request to Cloudflare or Tailscale has failed.",
  remedy: "run up again when it answers, or correct what its error names",
  step: () => ({
    ...fixThenUp(
      "Wait until the API that has failed answers again, or correct what its error names",
    ),
    urgency: "host",
  }),
});
