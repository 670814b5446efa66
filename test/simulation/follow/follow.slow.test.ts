/** Follows the screens of every scenario that `npm test` leaves out, and those of `fleet why`. */

import "./standIns";
import { SCENARIOS } from "./scenarios";
import { simulate } from "./simulate";

it.each(SCENARIOS.filter(({ isQuick }) => !isQuick).map((one) => [one.title, one] as const))(
  "%s",
  (_, scenario) => simulate(scenario),
);

describe("fleet why", () =>
  it.each(
    SCENARIOS.filter(({ host, asksNothing }) => host && !asksNothing).map(
      (one) => [one.title, one] as const,
    ),
  )("%s", (_, scenario) => simulate(scenario, true)));
