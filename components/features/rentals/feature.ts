/** Lets rented machines join by themselves: makes the bundles that voters serve them, and reports each new node. */

import * as pulumi from "@pulumi/pulumi";
import { warn } from "../../fleet/resources/previewLog";
import { type Feature } from "../../fleet/run/hooks";
import { renewalNotices } from "../credentials/renewals/notice";
import { templateWarning } from "./guestList";
import { planGuests } from "./resources/guests";
import { selfProvisioning } from "./resources/selfProvisioning";
import { oldestStartKey } from "./startKey";
import { hasKeysInside, START_PROVIDERS } from "./startScript";
import { describeUnmanaged, unmanagedNodes } from "./unmanaged";

/** The daemons go on listing a host for this long after it has left. */
const PEER_TIMEOUT_MILLISECONDS = 180_000;

export const rentalsFeature: Feature = async (start) => {
  const { config, inventory, previous } = start;
  const { fleet } = inventory;
  const { guests, joining } = await planGuests(start);
  const isNew = Object.keys(previous.hosts).length === 0 || previous.identity?.mode === "required";
  const warning = guests && templateWarning(guests, previous.guests, isNew);
  if (warning !== undefined && config.state === "present") warn(warning);
  const { selfProvisioning: settings } = config;
  const hasTemplates = START_PROVIDERS.some((one) => settings?.[one] && !hasKeysInside(one));
  const keysExpire = hasTemplates && settings?.keysExpire;
  let keys: Readonly<Record<string, unknown>> = {};
  return {
    extend: (wanted) => {
      const { options, outputs } = selfProvisioning(wanted, start, joining);
      keys = outputs;
      return options;
    },
    publish: async (seen) => {
      const justLeft = previous.leftNumbers.flatMap(({ node, since }) =>
        Date.parse(start.now) - Date.parse(since) < PEER_TIMEOUT_MILLISECONDS ? node : [],
      );
      for (const node of fleet ? unmanagedNodes(seen, fleet, settings) : [])
        if (!justLeft.includes(node.node)) await pulumi.log.warn(describeUnmanaged(node));
    },
    notices: () =>
      renewalNotices(keysExpire ? [oldestStartKey(new Date(start.now))] : [], start.now),
    outputs: () => Promise.resolve(guests ? { ...keys, guests } : keys),
  };
};
