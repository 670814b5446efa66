/**
 * Cleans up after `p2p:cloudflare` is turned off: it disconnects the old tunnels, so that the engine can delete them.
 */

import * as pulumi from "@pulumi/pulumi";
import { type TunnelState } from "../../fleet/state/tunnels";
import { KnownObjects, zonesOf } from "../stateEntries";
import { existing, type CloudflareSurvey, surveyAccount } from "../survey";
import { forget, stateEntries } from "./engineState";
import { cloudflareApi, deleteConnected, dropConnections } from "./connections";
import { isConnected } from "./kept";
import { messageOf, reportProblem } from "./ownership";
import { type Scope } from "../../fleet/resources/scope";

export async function leaveCloudflare(left: TunnelState, scope: Scope): Promise<void> {
  const api = await cloudflareApi(scope);
  if (!api) return;
  const { accountId, zoneId, tunnels, access } = left;
  const request = { accountId, zone: "", zoneId, rulesOf: [], withAccess: access !== null };
  const { known } = await stateEntries(scope);
  let survey: CloudflareSurvey;
  try {
    survey = await surveyAccount(api, { ...request, zonesInState: zonesOf(known) });
    await forget(scope, new KnownObjects(known, existing(survey)), []);
  } catch (error) {
    reportProblem(messageOf(error));
    return;
  }
  if (pulumi.runtime.isDryRun()) return;
  const ids = Object.values(tunnels).map(({ id }) => id);
  // The hosts that this run has not reached still run their connectors.
  const connected = ids.filter((id) => isConnected(id, survey));
  await deleteConnected(api, accountId, connected);
  await dropConnections(
    api,
    accountId,
    ids.filter((id) => !connected.includes(id)),
  );
}
