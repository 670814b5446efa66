/** Says who leads, for `fleet status` and `fleet leader`. */

import { describeLeadership } from "../../../components/fleet/leader/leadershipText";
import { isBroken } from "../../../components/fleet/voters/leadership";
import { colour } from "../terminal/terminal";
import { type LeaderStatus } from "./fleetStatus";

export function leaderLines(leader: LeaderStatus): string[] {
  const text = describeLeadership(leader);
  return [
    `leader   ${isBroken(leader) ? colour.red(text) : text}`,
    ...leader.warnings.map((warning) => `         ${warning}`),
  ];
}
