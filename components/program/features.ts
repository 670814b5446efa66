/** All features. A new one is a folder in components/, and an entry here. */

import { copiesFeature } from "../copies/resources/feature";
import { drainFeature } from "../drain/resources/feature";
import { failoverFeature } from "../failover/resources/feature";
import { faultsFeature } from "../faults/resources/feature";
import { leaderFeature } from "../fleet/leader/resources/feature";
import { membershipFeature } from "../fleet/membership/resources/feature";
import { type Feature } from "../fleet/resources/feature";
import { gpuFeature } from "../gpu/resources/feature";
import { identityFeature } from "../identity/resources/feature";
import { jobsFeature } from "../jobs/resources/feature";
import { limitsFeature } from "../limits/resources/feature";
import { monitoringFeature } from "../monitoring/resources/feature";
import { pathsFeature } from "../paths/resources/feature";
import { providerAccessFeature } from "../providerAccess/resources/feature";
import { proxyFeature } from "../proxy/resources/feature";
import { relayFeature } from "../relay/resources/feature";
import { rentalsFeature } from "../rentals/resources/feature";
import { repairEndFeature, repairFeature } from "../repair/resources/feature";
import { selfManagedFeature } from "../selfManaged/resources/feature";
import { servicesFeature } from "../services/resources/feature";
import { shardFeature } from "../shard/resources/feature";
import { tailnetFeature } from "../tailnet/resources/feature";
import { transfersFeature } from "../transfers/resources/feature";
import { tunnelsFeature } from "../tunnels/resources/feature";
import { urlCredentialsFeature } from "../urlCredentials/resources/feature";
import { watchdogFeature } from "../watchdog/resources/feature";

/** In the order of their calls, and of their files and services on a host. */
export const FEATURES: readonly Feature[] = [
  repairFeature,
  membershipFeature,
  tailnetFeature,
  tunnelsFeature,
  identityFeature,
  pathsFeature,
  watchdogFeature,
  leaderFeature,
  relayFeature,
  transfersFeature,
  copiesFeature,
  failoverFeature,
  jobsFeature,
  urlCredentialsFeature,
  proxyFeature,
  limitsFeature,
  servicesFeature,
  faultsFeature,
  providerAccessFeature,
  rentalsFeature,
  monitoringFeature,
  shardFeature,
  drainFeature,
  gpuFeature,
  repairEndFeature,
  // Last, because its folders contain what all others add to a host.
  selfManagedFeature,
];
