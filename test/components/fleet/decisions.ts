/** Decisions of a command that waits, for tests in which the hold's kind does not matter. */

import { type Waiting, type WaitingCause } from "../../../components/fleet/conditions/hold";

export const waiting = (cause: WaitingCause, why: string): Waiting => ({
  kind: "waiting",
  code: "test",
  scope: "restart",
  cause,
  why,
});
export const hold = (why: string): Waiting => waiting("held", `held: ${why}`);
export const defer = (why: string): Waiting => waiting("deferred", `deferred: ${why}`);
