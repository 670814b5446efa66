/** Names the path forwarder's service and files on a host, which other programs there use too. */

import { BASE } from "./names";

export const FORWARDER_FOLDER = `${BASE}/paths`;

export const FORWARDER_SERVICE = "forwarder";

export const SETTINGS = `${FORWARDER_FOLDER}/settings.json`;

export const NODES = `${FORWARDER_FOLDER}/nodes.json`;

export const FLEET_SECRET = "/etc/ringrift/fleet-secret";

/**
 * Has the direct path's certificates and keys, one for each line of the secret. The forwarder finds it beside the
 * secret.
 */
export const FLEET_CERTIFICATES = `${FLEET_SECRET}.pem`;
