/**
 * Cloudflare deletes no connected tunnel. So after the rollout, this chooses the obsolete tunnels that can be deleted,
 * and disconnects the connectors that have to go.
 * Example: a host that leaves does not answer, so its connector may still run. Its tunnel stays for a later run, unless
 * its access is revoked.
 * Rules: components/features/tunnels/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { nodeKey, nodeOfKey } from "../../../fleet/state/tunnels";
import { type KeyedTunnel, stillConnected, tunnelsOfNodes } from "../kept";
import { deleteConnected, dropConnections } from "./connections";
import { forget } from "./engineState";
import { type TunnelRegistry } from "./registry";

/** Keeps the obsolete tunnels whose connector may still run, and returns the others, which the engine will delete. */
export async function releaseObsolete(
  registry: TunnelRegistry,
  mayRun: (node: string) => boolean,
): Promise<KeyedTunnel[]> {
  const { args, ownership, registered } = registry;
  const movedToOtherStack = (node: string): boolean =>
    args.others?.has(node) === true && !registered.has(nodeKey(node));
  const obsolete = Object.entries(ownership.remembered())
    .filter(([key]) => !registered.has(key) && !movedToOtherStack(nodeOfKey(key) ?? ""))
    .filter(([key]) => ownership.tunnelRegistration(key).isInState);
  // Their names are already removed, so they need no access control.
  for (const tunnel of registry.keep(tunnelsOfNodes(obsolete, mayRun)))
    void pulumi.log.warn("its connector may still be running: the tunnel is kept", tunnel);
  const { objects, forgotten } = ownership;
  await forget(args.scope, objects, forgotten, objects.passedOn(movedToOtherStack));
  return obsolete.filter(([key]) => !registered.has(key));
}

/** Disconnects the tunnels that are about to be deleted, and those that have got a new secret. */
export async function disconnect(
  { args, ownership, registered, maker }: TunnelRegistry,
  obsolete: readonly KeyedTunnel[],
  isRevoked: (node: string) => boolean,
): Promise<void> {
  const { api, settings } = args;
  if (pulumi.runtime.isDryRun() || !api) return;
  const ids = obsolete.map(([, { id }]) => id);
  const connected = stillConnected(ids, args, ownership.remembered(), ownership.survey, isRevoked);
  await deleteConnected(api, settings.accountId, connected);
  const stopped = ids.filter((id) => !connected.includes(id));
  await dropConnections(api, settings.accountId, stopped);
  // All reachable hosts have the new secret by now, and their connectors reconnect with it.
  const rotated = [...registered]
    .filter(([key, one]) => one.mayHaveOldConnectors && one.wanted && !maker.keepsSecret(key))
    .map(([, one]) => one);
  const rotatedIds = rotated.flatMap(({ id }) => id ?? []);
  const disconnected = await dropConnections(api, settings.accountId, rotatedIds);
  for (const one of rotated) one.mayHaveOldConnectors = !disconnected.has(one.id ?? "");
}
