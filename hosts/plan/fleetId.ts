/** Derives the names that keep fleets apart in a tailnet or a zone. A fleet without `p2p:fleetId` has the plain names. */

export type FleetId = string | undefined;

/** An ID has to fit into a tag, and into a DNS label beside a host's name. */
export const FLEET_ID = /^[a-z]([a-z0-9-]{0,18}[a-z0-9])?$/;

export const inFleet = (name: string, fleetId: FleetId): string =>
  fleetId === undefined ? name : `${fleetId}-${name}`;

/** Returns the tag of a class of devices, such as `vast-nodes`. */
export const tagOf = (name: string, fleetId: FleetId): string => `tag:${inFleet(name, fleetId)}`;

export const providerTag = (provider: string, fleetId: FleetId): string =>
  tagOf(`${provider}-nodes`, fleetId);

/** Effective voters have this tag besides that of their provider. */
export const voterTag = (fleetId: FleetId): string => tagOf("p2p-voters", fleetId);

export const describeFleet = (fleetId: FleetId): string =>
  fleetId === undefined ? "the fleet without a p2p:fleetId" : `the fleet ${fleetId}`;
