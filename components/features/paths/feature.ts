/** Installs a path forwarder on every host, and remembers the numbers of nodes that have left. */

import { type Feature } from "../../fleet/run/hooks";
import { rememberLeft } from "../../fleet/state/nodes/numbers";
import { standbyChoiceOf, standbyFeature } from "../copies/standby/feature";
import { identityOf, identityFeature } from "../identity/feature";
import { guestsHead } from "../rentals/guestList";
import { planGuests } from "../rentals/resources/guests";
import { missingUrlsOf, tunnelsFeature } from "../tunnels/feature";
import { openPaths } from "./resources";

export const pathsFeature: Feature = async (start, before = []) => {
  const { config, plan, inventory, previous, now } = start;
  const identity = identityOf(before);
  const guests = guestsHead((await planGuests(start)).guests);
  const paths = openPaths(config, plan, inventory, previous, now, {
    identity,
    guests,
    standby: () => standbyChoiceOf(before).standby,
    missingUrls: () => missingUrlsOf(before),
  });
  return {
    ...paths,
    // The tunnels have published their names by now, and may have failed to.
    publish: () => Promise.resolve(paths.revise?.() ? "revised" : undefined),
    // This is recorded even without forwarders, so that no number is reused once they are turned on.
    outputs: () => Promise.resolve({ leftNumbers: rememberLeft(plan, previous, now) }),
  };
};
pathsFeature.needs = [tunnelsFeature, identityFeature, standbyFeature];
