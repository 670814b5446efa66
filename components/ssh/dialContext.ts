/** What all connections of a run share: limits, keys and DNS lookups. */

import { availableParallelism } from "node:os";
import { Credentials } from "./credentials";
import { Gateways } from "./gateways";
import { HANDSHAKES_PER_CORE, SLOT_MS, PARALLEL } from "./limits";
import { type StallTolerantLimit, makeStallTolerantLimit } from "./stallTolerantLimit";
import { Names } from "./tcp";

export interface DialContext {
  readonly credentials: Credentials;
  readonly names: Names;
  readonly gateways: Gateways;
  /** Limits how many hosts are waited for until their banner. */
  readonly dials: StallTolerantLimit;
  /** Limits the key exchanges and logins, which cost CPU here. */
  readonly handshakes: StallTolerantLimit;
  /** Limits the commands that run on hosts at the same time. */
  readonly scripts: StallTolerantLimit;
}

/** @param parallel scripts at the same time */
export function makeDialContext(parallel = PARALLEL): DialContext {
  return {
    credentials: new Credentials(),
    names: new Names(),
    gateways: new Gateways(),
    dials: makeStallTolerantLimit(PARALLEL, SLOT_MS.dial),
    handshakes: makeStallTolerantLimit(
      HANDSHAKES_PER_CORE * availableParallelism(),
      SLOT_MS.handshake,
    ),
    scripts: makeStallTolerantLimit(parallel, SLOT_MS.script),
  };
}
