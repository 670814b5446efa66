/** Lists all features. A new feature needs a folder in components/ and an entry here. */

import { apiCredentialsFeature } from "../apiCredentials/feature";
import { busyFeature } from "../busy/feature";
import { confirmationFeature } from "../confirmation/feature";
import { copiesFeature } from "../copies/feature";
import { departuresFeature } from "../departures/feature";
import { drainFeature } from "../drain/feature";
import { failoverFeature } from "../failover/feature";
import { faultsFeature } from "../faults/feature";
import { firewallFeature } from "../firewall/feature";
import { leaderFeature } from "../fleet/leader/feature";
import { membershipFeature } from "../fleet/membership/feature";
import { type Feature } from "../fleet/run/hooks";
import { takeoverFeature } from "../fleet/takeover/feature";
import { gpuFeature } from "../gpu/feature";
import { identityFeature } from "../identity/feature";
import { jobsFeature } from "../jobs/feature";
import { limitsFeature } from "../limits/feature";
import { monitoringFeature } from "../monitoring/feature";
import { observerFeature } from "../observer/feature";
import { pathsFeature } from "../paths/feature";
import { providerAccessFeature } from "../providerAccess/feature";
import { presetFeature } from "../preset/feature";
import { proxyFeature } from "../proxy/feature";
import { relayFeature } from "../relay/feature";
import { releaseChecksFeature } from "../releaseChecks/feature";
import { renewalsFeature } from "../renewals/feature";
import { rentalsFeature } from "../rentals/feature";
import { repairEndFeature, repairFeature } from "../repair/feature";
import { selfManagedFeature } from "../selfManaged/feature";
import { servicesFeature } from "../services/feature";
import { shardFeature } from "../shard/feature";
import { staleKeysFeature } from "../staleKeys/feature";
import { storageFeature } from "../storage/feature";
import { tailnetFeature } from "../tailnet/feature";
import { transfersFeature } from "../transfers/feature";
import { tunnelsFeature } from "../tunnels/feature";
import { urlCredentialsFeature } from "../urlCredentials/feature";
import { watchdogFeature } from "../watchdog/feature";

/** The features are called in this order, which is also the order of their files and services on a host. */
export const FEATURES: readonly Feature[] = [
  confirmationFeature,
  repairFeature,
  membershipFeature,
  tailnetFeature,
  tunnelsFeature,
  apiCredentialsFeature,
  identityFeature,
  pathsFeature,
  watchdogFeature,
  observerFeature,
  leaderFeature,
  // A recap has one next step, and the way back from a bad release is more urgent than a takeover's.
  releaseChecksFeature,
  staleKeysFeature,
  takeoverFeature,
  relayFeature,
  transfersFeature,
  copiesFeature,
  storageFeature,
  failoverFeature,
  jobsFeature,
  urlCredentialsFeature,
  proxyFeature,
  limitsFeature,
  servicesFeature,
  firewallFeature,
  providerAccessFeature,
  presetFeature,
  faultsFeature,
  rentalsFeature,
  monitoringFeature,
  shardFeature,
  drainFeature,
  departuresFeature,
  gpuFeature,
  renewalsFeature,
  repairEndFeature,
  // A self-managed host's install folder contains what all earlier features add to it.
  selfManagedFeature,
  // This adds nothing to hosts, and has to see every hold.
  busyFeature,
];
