/** Path forwarders on every host, and node numbers. */

import { rememberLeft } from "../../fleet/nodes/numbers";
import { type Feature } from "../../fleet/resources/feature";
import { identityOf } from "../../identity/resources/feature";
import { guestsHead } from "../../rentals/guestList";
import { planGuests } from "../../rentals/resources/guests";
import { openPaths } from "./fleetPaths";

export const pathsFeature: Feature = async (start, before = []) => {
  const { config, plan, inventory, previous, now } = start;
  const identity = identityOf(before);
  const guests = guestsHead((await planGuests(start)).guests);
  const paths = await openPaths(config, plan, inventory, previous, now, { identity, guests });
  return {
    ...paths,
    // Also without forwarders, so that numbers are not reused once they are turned on.
    outputs: () => Promise.resolve({ leftNumbers: rememberLeft(plan, previous, now) }),
  };
};
