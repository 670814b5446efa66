/** All features. A new one is a folder beside this file, and a line here. */

import { copiesSettings } from "../copies/settings";
import { identitySettings } from "../identity/settings";
import { jobsSettings } from "../jobs/settings";
import { limitsSettings } from "../limits/settings";
import { monitoringSettings } from "../monitoring/settings";
import { pathsSettings } from "../paths/settings";
import { proxySettings } from "../proxy/settings";
import { relaySettings } from "../relay/settings";
import { rentalsSettings } from "../rentals/settings";
import { servicesSettings } from "../services/settings";
import { shardSettings } from "../shard/settings";
import { tailnetSettings } from "../tailnet/settings";
import { transfersSettings } from "../transfers/settings";
import { tunnelsSettings } from "../tunnels/settings";
import { watchdogSettings } from "../watchdog/settings";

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
