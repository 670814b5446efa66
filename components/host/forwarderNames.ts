/** Names the path forwarder's service and files on a host, which other programs there use too. */

import { BASE } from "./names";

export const FORWARDER_FOLDER = `${BASE}/paths`;

export const FORWARDER_SERVICE = "forwarder";

export const SETTINGS = `${FORWARDER_FOLDER}/settings.json`;

export const NODES = `${FORWARDER_FOLDER}/nodes.json`;
