/** Defines the hold of a new leader that has not got the old one's data. */

import { LEAVE_DATA } from "../common/overrides";
import { condition } from "./catalogue";
import { fixThenUp } from "./step";

export const DATA_NOT_COPIED = condition({
  code: "data-not-copied",
  light: "policy",
  scope: "lead",
  text: "The leader's data has not all reached its successor, so the old leader goes on.",
  remedy: "remove the cause and run up again, or go ahead with --leave-data",
  step: ({ names }) => ({
    ...fixThenUp(`Remove what keeps the leader's data from reaching ${names}, as printed above`),
    urgency: "leader",
    or: [
      { advice: "move the lead with the data that has arrived", up: { variables: [LEAVE_DATA] } },
    ],
  }),
});
