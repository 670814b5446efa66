/** Rented containers that join by themselves: the bundles that voters serve them, and a message about each new node. */

import * as pulumi from "@pulumi/pulumi";
import { describeUnmanaged, unmanagedNodes } from "../unmanaged";
import { type Feature } from "../../fleet/resources/feature";
import { selfProvisioning } from "./selfProvisioning";

export const rentalsFeature: Feature = (start) => {
  const { fleet } = start.inventory;
  let keys: Readonly<Record<string, unknown>> = {};
  return Promise.resolve({
    extend: (wanted) => {
      const { options, outputs } = selfProvisioning(wanted, start);
      keys = outputs;
      return options;
    },
    publish: async (seen) => {
      for (const node of fleet ? unmanagedNodes(seen, fleet) : [])
        await pulumi.log.warn(describeUnmanaged(node));
    },
    outputs: () => Promise.resolve(keys),
  });
};
