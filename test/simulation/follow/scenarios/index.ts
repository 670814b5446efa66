/** Collects the scenarios for simulated hosts. */

import { type SimulatedScenario } from "../world";
import { ENDINGS } from "./endings";
import { OF_FLEET } from "./fleet";
import { HOST_OBSTACLES, HOST_STATES } from "./hosts";
import { OF_NETWORK, OF_REPAIR } from "./network";
import { PROBLEMS } from "./problems";

const ofKinds = [PROBLEMS, HOST_STATES, HOST_OBSTACLES]
  .flatMap((table) => Object.values(table))
  .flatMap((entry) => ("notFollowed" in entry ? [] : entry));

export const SCENARIOS: readonly SimulatedScenario[] = [
  ...ofKinds,
  ...OF_FLEET,
  ...OF_NETWORK,
  ...OF_REPAIR,
  ...ENDINGS,
];
