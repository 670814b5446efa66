/** All features. A new one is a folder and a line here. */

import { type Feature } from "./feature";
import { jobsFeature } from "../../jobs/resources/feature";
import { leaderFeature } from "../../leader/resources/feature";
import { monitoringFeature } from "../../monitoring/resources/feature";
import { pathsFeature } from "../../paths/resources/feature";
import { provisioningFeature } from "../../rentals/resources/feature";
import { relayFeature } from "../../relay/resources/feature";
import { shardFeature } from "../../shard/resources/feature";
import { tailnetFeature } from "../../tailnet/resources/feature";
import { transfersFeature } from "../../transfers/resources/feature";
import { tunnelsFeature } from "../../tunnels/resources/feature";

/** In the order of their calls, and of their files and services on a host. */
export const FEATURES: readonly Feature[] = [
  tailnetFeature,
  tunnelsFeature,
  pathsFeature,
  leaderFeature,
  relayFeature,
  transfersFeature,
  jobsFeature,
  provisioningFeature,
  monitoringFeature,
  shardFeature,
];
