/** Prepares the remaining tunnels of a stack that no longer has any for their deletion by the engine. */

import * as pulumi from "@pulumi/pulumi";
import { type TunnelState } from "../../fleet/state/tunnels";
import { KnownObjects } from "../stateEntries";
import { existing, surveyAccount } from "../survey";
import { forget, stateEntries } from "./engineState";
import { cloudflareApi, dropConnections } from "./connections";
import { messageOf, report } from "./ownership";
import { type Scope } from "../../fleet/resources/scope";

export async function leaveCloudflare(left: TunnelState, scope: Scope): Promise<void> {
  const api = await cloudflareApi(scope);
  if (!api) return;
  const { accountId, zoneId, tunnels, access } = left;
  const request = { accountId, zone: "", zoneId, rulesOf: [], withAccess: access !== null };
  try {
    const found = existing(await surveyAccount(api, request));
    await forget(scope, new KnownObjects((await stateEntries(scope)).known, found), []);
  } catch (error) {
    report(messageOf(error));
    return;
  }
  if (pulumi.runtime.isDryRun()) return;
  const ids = Object.values(tunnels).map(({ id }) => id);
  await dropConnections(api, accountId, ids);
}
