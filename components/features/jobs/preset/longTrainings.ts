/** Names the trainings whose results the leader will refuse, because the stack does without RingRift's variables. Pure. */

import { type FleetSettings } from "../../../fleet/settings/fleetSettings";
import { type Facts } from "../../../host/facts";
import { trainingOf } from "../../../host/facts/jobs";
import { CLAIM_HOURS } from "../../../ringrift/daemon";
import { hostList } from "../../../shared/hostList";

const CLAIM_SECONDS = 3600;
const SHOWN_HOSTS = 6;

export function describeLongTrainings(
  { ringrift, env }: Pick<FleetSettings, "ringrift" | "env">,
  seen: ReadonlyMap<string, Facts | undefined>,
): string | undefined {
  if (ringrift !== null || CLAIM_HOURS in env) return undefined;
  const hosts = [...seen].flatMap(([name, facts]) =>
    trainingOf(facts).some(({ ageSeconds }) => ageSeconds > CLAIM_SECONDS) ? name : [],
  );
  if (hosts.length === 0) return undefined;
  return `the training on ${hostList(hosts.sort(), SHOWN_HOSTS)} has run for over an hour, so the leader refuses its result unless its daemon has a higher ${CLAIM_HOURS}; p2p:ringrift is off, and {loop: false} would set that`;
}
