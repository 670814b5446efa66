/** Prefixes names with `p2p:fleetId`, so that several fleets can share a tailnet or a DNS zone. */

export type FleetId = string | undefined;

/** An ID has to fit into a tag, and into a DNS label beside a host's name. */
export const FLEET_ID = /^[a-z]([a-z0-9-]{0,18}[a-z0-9])?$/;

/** Prefixes a name with the fleet's ID, if the fleet has one. */
export const inFleet = (name: string, fleetId: FleetId): string =>
  fleetId === undefined ? name : `${fleetId}-${name}`;

/** Returns the tag of a class of devices, such as `vast-nodes`. */
export const tagOf = (name: string, fleetId: FleetId): string => `tag:${inFleet(name, fleetId)}`;

export const providerTag = (provider: string, fleetId: FleetId): string =>
  tagOf(`${provider}-nodes`, fleetId);

/** Returns the tag that deployed, reachable voters have in addition to their provider's tag. */
export const voterTag = (fleetId: FleetId): string => tagOf("p2p-voters", fleetId);

export const describeFleet = (fleetId: FleetId): string =>
  fleetId === undefined ? "the fleet without a p2p:fleetId" : `the fleet ${fleetId}`;
