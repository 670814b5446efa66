/** Joins the settings of all features into one shape. */

import { copiesSettings } from "./copies";
import { failoverSettings } from "./failover";
import { jobsSettings } from "./jobs";
import { limitsSettings } from "./limits";
import { monitoringSettings } from "./monitoring";
import { pathsSettings } from "./paths";
import { providerAccessSettings } from "./providerAccess";
import { proxySettings } from "./proxy";
import { relaySettings } from "./relay";
import { rentalsSettings } from "./rentals";
import { repairSettings } from "./repair";
import { ringriftSettings } from "./ringrift";
import { servicesSettings } from "./services";
import { shardSettings } from "./shard";
import { standbySettings } from "./standby";
import { tailnetSettings } from "./tailnet";
import { transfersSettings } from "./transfers";
import { tunnelsSettings } from "./tunnels";
import { watchdogSettings } from "./watchdog";

/** Pulumi.yaml and the manual's tables list the settings in this order. */
export const FEATURE_SETTINGS = {
  ...tailnetSettings,
  ...tunnelsSettings,
  ...pathsSettings,
  ...watchdogSettings,
  ...relaySettings,
  ...transfersSettings,
  ...ringriftSettings,
  ...copiesSettings,
  ...standbySettings,
  ...jobsSettings,
  ...proxySettings,
  ...limitsSettings,
  ...servicesSettings,
  ...providerAccessSettings,
  ...repairSettings,
  ...failoverSettings,
  ...rentalsSettings,
  ...monitoringSettings,
  ...shardSettings,
};
