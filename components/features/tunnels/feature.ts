/** Gives every node a Cloudflare tunnel and a DNS name. */

import { isChangeHeld, membershipFeature } from "../../fleet/membership/feature";
import { hasRunFailed } from "../../fleet/resources/stackRun";
import { isDeferred } from "../../fleet/rollout/resources/waiting";
import { type Feature, type FeatureRun, type RunStart } from "../../fleet/run/hooks";
import { isUnattended } from "../../fleet/settings/unattended";
import { renewalNotices } from "../credentials/renewals/notice";
import { revocationsIn } from "../identity/resources/revoked";
import { TUNNEL_REFUSED } from "./conditions";
import { withEntryTurns } from "./entryTurns";
import { cloudflareApi } from "./resources/connections";
import { openFleetTunnels } from "./resources/fleetTunnels";
import { keepWorkingTokens } from "./resources/holds";

interface TunnelsRun extends FeatureRun {
  accessToken(): string | null;
  missingUrls(): string[];
}

const tunnelsAmong = (runs: readonly FeatureRun[]) =>
  runs.find((run): run is TunnelsRun => "accessToken" in run);

/** Returns the planned URLs that lead to no tunnel, as far as the run knows by now. */
export function missingUrlsOf(runs: readonly FeatureRun[]): string[] {
  return tunnelsAmong(runs)?.missingUrls() ?? [];
}

/** Returns the Access service token, which the fleet's other stacks need too. It is null without Access. */
export function accessTokenOf(runs: readonly FeatureRun[]): string | null {
  return tunnelsAmong(runs)?.accessToken() ?? null;
}

export const tunnelsFeature: Feature = async (start, before = []): Promise<TunnelsRun> => {
  const { config, previous } = start;
  const [tunnels, apiEnd] = await Promise.all([
    openFleetTunnels(config, start, previous.tunnels),
    apiTokenExpiry(start),
  ]);
  const accessEnd = tunnels.access?.expiresAt;
  const expiries: Readonly<Record<string, string>> =
    accessEnd === undefined ? {} : { "the fleet's service token at Cloudflare": accessEnd };
  const nextGeneration = (config.cloudflare?.access?.generation ?? 0) + 1;
  const credentials = [
    {
      name: "the fleet's service token",
      end: accessEnd,
      remedy: `set p2p:cloudflare.accessGeneration to ${nextGeneration}`,
    },
    {
      name: "Cloudflare's API token",
      end: apiEnd,
      remedy: "extend it, or set a new one as cloudflare:apiToken",
    },
  ];
  const isRemoval = config.state === "absent";
  const keptIfHeld = () => (isChangeHeld(before) ? () => true : undefined);
  return {
    expiries,
    part: (host) => tunnels.part(host),
    extend: (options) => ({
      ...options,
      waits: (node) => {
        const detail = tunnels.whyWaiting(node);
        return detail === undefined ? undefined : { code: TUNNEL_REFUSED.code, detail };
      },
    }),
    // An uninstall knows only after its rollout whether the names are still needed.
    publish: async (seen) => (isRemoval ? undefined : tunnels.publish(seen, keptIfHeld())),
    missingUrls: () => tunnels.missingUrls(),
    register: async (tasks) => withEntryTurns(await keepWorkingTokens(tasks, tunnels)),
    async finish(end) {
      const revocationOf = revocationsIn(start, before, end);
      const isRevoked = (node: string): boolean => revocationOf(node) === "now";
      if (isRemoval) {
        const seen = new Map([...end.tasks].map(([name, { facts }]) => [name, facts]));
        const stays = end.results.values().some(isDeferred);
        await tunnels.publish(seen, stays ? (node) => !isRevoked(node) : keptIfHeld());
      }
      // A pass of `fleet repair` removes no host, so it keeps every tunnel that is not revoked.
      const isKept = (node: string): boolean => isUnattended() || end.mayStillRun(node);
      await tunnels.close((node) => isKept(node) && !isRevoked(node), isRevoked);
    },
    accessToken: () => tunnels.access?.secret()?.content ?? null,
    notices: () => [...tunnels.notices(), ...renewalNotices(credentials, start.now)],
    addresses: () => tunnels.urls(),
    async outputs() {
      // The engine deletes nothing after a failed run, so revoked nodes' tunnels are deleted through the API.
      if (hasRunFailed()) await tunnels.deleteClosed();
      const state = tunnels.memory();
      return state ? { tunnels: state } : {};
    },
  };
};
tunnelsFeature.needs = [membershipFeature];

async function apiTokenExpiry({ config }: RunStart): Promise<string | undefined> {
  if (!config.cloudflare) return undefined;
  return (await cloudflareApi(config.scope))?.tokenExpiry(config.cloudflare.accountId);
}
