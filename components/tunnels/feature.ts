/** A Cloudflare tunnel and a DNS name for every node. */

import { type Feature, type FeatureRun } from "../fleet/resources/feature";
import { isUnattended } from "../fleet/unattended";
import { isChangeHeld } from "../fleet/membership/feature";
import { revocationsIn } from "../identity/resources/revoked";
import { openFleetTunnels } from "./resources/fleetTunnels";
import { hasRunFailed } from "../fleet/resources/stackRun";

interface TunnelsRun extends FeatureRun {
  accessToken(): string | null;
}

/** Returns the service token that opens all tunnels' names, for the fleet's other stacks; null without Access. */
export function accessTokenOf(runs: readonly FeatureRun[]): string | null {
  return runs.find((run): run is TunnelsRun => "accessToken" in run)?.accessToken() ?? null;
}

export const tunnelsFeature: Feature = async (start, before = []): Promise<TunnelsRun> => {
  const { config, plan, part, previous, partial } = start;
  const tunnels = await openFleetTunnels(config, { plan, part, partial }, previous.tunnels);
  const end = tunnels.access?.expiresAt;
  const expiries: Readonly<Record<string, string>> =
    end === undefined ? {} : { "the fleet's service token at Cloudflare": end };
  return {
    expiries,
    part: (host) => tunnels.part(host),
    extend: (options) => ({ ...options, waits: (node) => tunnels.whyWaiting(node) }),
    publish: (seen) => tunnels.publish(seen, isChangeHeld(before)),
    async finish(end) {
      const revocationOf = await revocationsIn(start, before, end);
      const isRevoked = (node: string): boolean => revocationOf(node) === "now";
      const isKept = (node: string): boolean => isUnattended() || end.mayStillRun(node);
      await tunnels.close((node) => isKept(node) && !isRevoked(node), isRevoked);
    },
    accessToken: () => tunnels.access?.secret()?.content ?? null,
    notices: () => [tunnels.exposure()].filter((notice) => notice !== null),
    addresses: () => tunnels.urls(),
    async outputs() {
      // The engine deletes nothing after a run that has failed its policy.
      if (hasRunFailed()) await tunnels.deleteClosed();
      const state = tunnels.memory();
      return state ? { tunnels: state } : {};
    },
  };
};
