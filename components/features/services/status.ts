/** The state of the team's services on a host, from its facts alone. Pure. */

import { type Facts } from "../../host/facts";
import { type TeamServiceFact } from "../../host/facts/teamServices";

export interface ServiceStatus {
  readonly name: string;
  readonly state: TeamServiceFact["condition"];
  /** It should run here, and does not. */
  readonly isFault: boolean;
  /** The last error, or why it does not run; empty if it runs. */
  readonly detail: string;
  /** Exits in the last ten minutes. */
  readonly restarts: number;
  /** Seconds since 1970; null unless it runs. */
  readonly startedAt: number | null;
  readonly leaderOnly: boolean;
}

/** The services that the host's current release wants. */
export function judgeServices(facts: Pick<Facts, "teamServices">): ServiceStatus[] {
  return Object.entries(facts.teamServices ?? {})
    .filter(([, { wanted }]) => wanted)
    .map(([name, found]) => ({
      name,
      state: found.condition,
      isFault: found.condition !== "running" && found.condition !== "standby",
      detail: found.why ?? "",
      restarts: found.exits,
      startedAt: found.since,
      leaderOnly: found.leaderOnly,
    }));
}
