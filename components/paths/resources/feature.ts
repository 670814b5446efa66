/** Path forwarders on every host, and node numbers. */

import { rememberLeft } from "../numbers";
import { type Feature } from "../../fleet/resources/feature";
import { openPaths } from "./fleetPaths";

export const pathsFeature: Feature = async ({ config, plan, inventory, previous, now }) => {
  const paths = await openPaths(config, plan, inventory, previous, now);
  return {
    ...paths,
    // Also without forwarders, so that numbers are not reused once they are turned on.
    outputs: () => Promise.resolve({ leftNumbers: rememberLeft(plan, previous, now) }),
  };
};
