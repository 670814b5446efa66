/** RingRift's training loop as an entry of `p2p:services`. `p2p:ringrift` stands for it. */

import { LOOP_GUARDS } from "./loopGuards";

export const LOOP_NAME = "training-loop";

/** The loop's data server, its exchange of games, and its health server, which takes events. None asks for a login. */
export const UNCHECKED_PORTS: readonly number[] = [8766, 8771, 8790];

export const RINGRIFT_SERVICES = {
  [LOOP_NAME]: {
    command: "python scripts/master_loop.py",
    hosts: "leader",
    env: Object.fromEntries(
      Object.values(LOOP_GUARDS).flatMap((guards) => Object.entries<string>(guards)),
    ),
    // Its health server. The firewall always covers its other ports, 8766 and 8771.
    ports: [8790],
  },
};
