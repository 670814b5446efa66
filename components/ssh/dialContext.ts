/** Shared by all connections of a run: limits, keys and DNS lookups. */

import { availableParallelism } from "node:os";
import { Credentials } from "./credentials";
import { Gateways } from "./gateways";
import { type Lease, makeLease } from "./stallTolerantLimit";
import { HANDSHAKES_PER_CORE, LEASE, PARALLEL } from "./limits";
import { Names } from "./tcp";

export interface DialContext {
  readonly credentials: Credentials;
  readonly names: Names;
  readonly gateways: Gateways;
  /** TCP connection and banner. */
  readonly dials: Lease;
  /** Key exchange and login, which cost CPU here. */
  readonly handshakes: Lease;
  /** Commands on hosts after the login. */
  readonly scripts: Lease;
}

/** @param parallel scripts at the same time */
export function makeDialContext(parallel = PARALLEL): DialContext {
  return {
    credentials: new Credentials(),
    names: new Names(),
    gateways: new Gateways(),
    dials: makeLease(PARALLEL, LEASE.dial),
    handshakes: makeLease(HANDSHAKES_PER_CORE * availableParallelism(), LEASE.handshake),
    scripts: makeLease(parallel, LEASE.script),
  };
}
