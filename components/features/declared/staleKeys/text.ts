/** Names the keys of the inventory for which a daemon has old values, for runs and for status. Pure. */

import { hostList } from "../../../shared/hostList";

const SHOWN_KEYS = 3;

export const describeKeys = (keys: readonly string[]): string =>
  `the old ${keys.length === 1 ? "value" : "values"} of ${hostList(keys, SHOWN_KEYS)}`;
