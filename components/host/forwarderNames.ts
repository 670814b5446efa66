/** The path forwarder's service and files on a host, which other programs there use too. */

import { BASE } from "./names";

export const FORWARDER_FOLDER = `${BASE}/paths`;

export const FORWARDER_SERVICE = "forwarder";

export const SETTINGS = `${FORWARDER_FOLDER}/settings.json`;

export const NODES = `${FORWARDER_FOLDER}/nodes.json`;

export const FLEET_SECRET = "/etc/ringrift/fleet-secret";

/** Certificates and keys of the direct path, one for each line of the secret; found beside it by the forwarder. */
export const FLEET_CERTIFICATES = `${FLEET_SECRET}.pem`;
