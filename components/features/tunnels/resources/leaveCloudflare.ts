/**
 * Disconnects the old tunnels after `p2p:cloudflare` is turned off, so that the engine can delete them.
 * Example: gpu-1 is unreachable, and its connector still runs. The engine's deletion would fail, so this deletes that
 * tunnel through the API.
 * Rules: docs/network/tunnels.md#leaving
 */

import * as pulumi from "@pulumi/pulumi";
import { announce } from "../../../fleet/resources/previewLog";
import { type Scope } from "../../../fleet/run/fleetConfig";
import { type TunnelState } from "../../../fleet/state/tunnels";
import { type CloudflareApi } from "../api";
import { decideOwners, type TunnelEvidence } from "../owner";
import { KnownObjects, zonesOf } from "../stateEntries";
import { existing, type CloudflareSurvey, hasConnector, namesOf, surveyAccount } from "../survey";
import { cloudflareApi, deleteConnected, dropConnections } from "./connections";
import { forget, stateEntries } from "./engineState";
import { storedIds } from "./ownership";
import { messageOf, reportProblem } from "./problems";

/** @param secret is the fleet's, or empty if it has left the settings too */
export async function leaveCloudflare(
  left: TunnelState,
  scope: Scope,
  secret: string,
): Promise<void> {
  const api = await cloudflareApi(scope);
  if (!api) return;
  const { accountId, zoneId, access } = left;
  const request = { accountId, zone: "", zoneId, rulesOf: [], withAccess: access !== null };
  const { known } = await stateEntries(scope);
  try {
    const survey = await surveyAccount(api, { ...request, zonesInState: zonesOf(known) });
    const objects = new KnownObjects(known, existing(survey));
    await forget(scope, objects, []);
    const stored = storedIds(objects, left);
    // The settings are gone, and the marks of records need only the zone.
    const zone = Object.values(left.tunnels)[0]?.hostname.replace(/^[^.]*\./, "") ?? "";
    const settings = {
      accountId,
      zone,
      hostname: "{node}.{zone}",
      entry: null,
      tokenGeneration: 1,
    };
    await closeOtherNames(api, survey, {
      settings,
      secret,
      survey,
      stored,
      secrets: new Map(),
      tokenDigests: new Map(),
    });
    if (pulumi.runtime.isDryRun()) return;
    const idsOf = (isConnected: boolean): string[] =>
      survey.tunnels.flatMap((one) =>
        stored.has(one.id) && hasConnector(one) === isConnected ? one.id : [],
      );
    // The hosts that this run has not reached still run their connectors.
    await deleteConnected(api, accountId, idsOf(true));
    await dropConnections(api, accountId, idsOf(false));
  } catch (error) {
    reportProblem(messageOf(error));
  }
}

/** Turns off the proxy of the names that the engine will not delete, although it deletes their Access application. */
async function closeOtherNames(
  api: CloudflareApi,
  { zoneId, records, access }: CloudflareSurvey,
  evidence: TunnelEvidence,
): Promise<void> {
  const { stored } = evidence;
  const owners = decideOwners(evidence);
  const guarded = (access?.apps ?? []).filter(({ id }) => stored.has(id)).flatMap(namesOf);
  for (const record of records) {
    const { id, name, proxied } = record;
    if (stored.has(id) || proxied === false || !guarded.includes(name)) continue;
    const isOurs = owners.ownerOf({ record }) === "ours";
    const fate = isOurs ? "is no longer served" : "will be open to everybody";
    announce(
      `p2p:cloudflare: ${name} loses Access, and ${fate}; unless another shard has it, delete it in Cloudflare's dashboard`,
    );
    if (isOurs && !pulumi.runtime.isDryRun()) await api.editRecord(zoneId, id, { proxied: false });
  }
}
