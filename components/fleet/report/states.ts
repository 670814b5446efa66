/** Gives the condition behind each state that `fleet status` shows for a host. */

import { type Condition, condition } from "../conditions/catalogue";
import { PORT_TAKEN } from "../conditions/hostHolds";
import { UNREACHABLE, UNTRUSTED } from "../conditions/probe";
import { NO_PEER } from "./isolation";
import { type NodeState } from "./state";

export const STATES: Readonly<Record<Exclude<NodeState, "HEALTHY">, Condition>> = {
  UNREACHABLE,
  UNTRUSTED,
  BLOCKED: PORT_TAKEN,
  ISOLATED: NO_PEER,
  SLOW: condition({
    code: "slow",
    light: "green",
    text: "The probe took too long.",
    remedy: "log in and look",
  }),
  DEGRADED: condition({
    code: "degraded",
    light: "green",
    text: "The host could not be inspected fully, or its daemon could not start again.",
    remedy: "log in and look",
  }),
  "NOT STARTED": condition({
    code: "not-started",
    light: "green",
    text: "The daemon is stopped, or not installed.",
    remedy: "install and start the daemon",
  }),
  CRASHED: condition({
    code: "crashed",
    light: "green",
    text: "The daemon keeps exiting.",
    remedy: "read why it ends",
  }),
  STARTING: condition({
    code: "starting",
    light: "green",
    text: "The daemon does not listen yet.",
    remedy: "watch its start",
  }),
  "NOT ANSWERING": condition({
    code: "not-answering",
    light: "green",
    text: "The daemon hangs, or the host is overloaded.",
    remedy: "restart the daemon",
  }),
};
