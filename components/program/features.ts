/** All features. A new one is a folder beside this file, and a line here. */

import { copiesSettings } from "../fleet/settings/features/copies";
import { identitySettings } from "../fleet/settings/features/identity";
import { jobsSettings } from "../fleet/settings/features/jobs";
import { limitsSettings } from "../fleet/settings/features/limits";
import { monitoringSettings } from "../fleet/settings/features/monitoring";
import { pathsSettings } from "../fleet/settings/features/paths";
import { proxySettings } from "../fleet/settings/features/proxy";
import { relaySettings } from "../fleet/settings/features/relay";
import { rentalsSettings } from "../fleet/settings/features/rentals";
import { servicesSettings } from "../fleet/settings/features/services";
import { shardSettings } from "../fleet/settings/features/shard";
import { tailnetSettings } from "../fleet/settings/features/tailnet";
import { transfersSettings } from "../fleet/settings/features/transfers";
import { tunnelsSettings } from "../fleet/settings/features/tunnels";
import { watchdogSettings } from "../fleet/settings/features/watchdog";

/**
 * Each feature's folder with its settings, in the order of their calls, and of their files and services on a host. A run
 * loads `NAMEFeature` from `NAME/resources/feature.ts`; the CLI needs only the settings, and so starts without Pulumi.
 */
export const FEATURES = {
  membership: {},
  tailnet: tailnetSettings,
  tunnels: tunnelsSettings,
  identity: identitySettings,
  paths: pathsSettings,
  watchdog: watchdogSettings,
  leader: {},
  relay: relaySettings,
  transfers: transfersSettings,
  copies: copiesSettings,
  jobs: jobsSettings,
  logins: {},
  proxy: proxySettings,
  limits: limitsSettings,
  services: servicesSettings,
  rentals: rentalsSettings,
  monitoring: monitoringSettings,
  shard: shardSettings,
  drain: {},
  gpu: {},
  // Last, because its folders contain what all others add to a host.
  selfManaged: {},
};
