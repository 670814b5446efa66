/** Says for each service that a stack uses how orphans are found and removed there. */

import { TailnetApi } from "../../../components/features/tailnet/api";
import { apiAccess, TAILSCALE_SETTINGS } from "../../../components/features/tailnet/credentials";
import { CloudflareApi } from "../../../components/features/tunnels/api";
import {
  CLOUDFLARE_SETTINGS,
  cloudflareCredentials,
} from "../../../components/features/tunnels/credentials";
import { secretOfFleet } from "../../../components/features/tunnels/token";
import { askHosts } from "../../../components/host/probe/askHosts";
import { withSsh } from "../../../components/host/sshConnector";
import { cloudflareOrphans, type CloudflareScope, removeFromCloudflare } from "./cloudflare";
import { type Orphan } from "./orphan";
import { type OrphanServiceArgs, tailnetOrphans } from "./tailnet";

export interface OrphanService {
  find(): Promise<readonly Orphan[]>;
  remove(orphan: Orphan): Promise<void>;
}

/** Returns the services that the stack's settings turn on. */
export function orphanServices(args: OrphanServiceArgs): OrphanService[] {
  return [cloudflareService(args), tailnetService(args)].flatMap((place) => place ?? []);
}

/** Stands for a service without usable credentials. Its search fails visibly, because it may have orphans. */
function closed(why: string): OrphanService {
  const refuse = () => Promise.reject(new Error(why));
  return { find: refuse, remove: refuse };
}

function cloudflareService({
  stack,
  settings,
  fleet,
  plan,
  now,
}: OrphanServiceArgs): OrphanService | undefined {
  const { cloudflare } = settings;
  const secret = stack.config.get("p2p:cloudflareSecret");
  const configured = Object.entries(CLOUDFLARE_SETTINGS).map(([key, variable]) => [
    key,
    stack.config.get(`cloudflare:${key}`) || process.env[variable] || undefined,
  ]);
  const credentials = cloudflareCredentials(Object.fromEntries(configured) as object);
  if (!cloudflare) return undefined;
  if (!secret || !credentials)
    return closed("Cloudflare: set cloudflare:apiToken and p2p:cloudflareSecret (secrets)");
  const api = new CloudflareApi(credentials);
  const names = [...new Set([...fleet.names, ...stack.names])];
  const scope: CloudflareScope = {
    settings: cloudflare,
    secret: secretOfFleet(secret, settings.fleetId),
    managed: stack.managed,
    names,
    plan,
    isRemoval: settings.state === "absent",
    askHosts: (hosts) =>
      withSsh((connector) => askHosts(settings.probe ? hosts : [], connector, settings)),
    now,
  };
  return {
    find: () => cloudflareOrphans(api, scope),
    remove: (orphan) => removeFromCloudflare(api, cloudflare, orphan),
  };
}

function tailnetService(args: OrphanServiceArgs): OrphanService | undefined {
  const { stack, settings } = args;
  const configured = TAILSCALE_SETTINGS.map((key) => [key, stack.config.get(`tailscale:${key}`)]);
  const access = apiAccess(Object.fromEntries(configured) as object);
  if (!settings.tailnet) return undefined;
  if (!access)
    return closed(
      "Tailscale: set tailscale:apiKey, or tailscale:oauthClientId and tailscale:oauthClientSecret",
    );
  const api = new TailnetApi(access);
  return {
    find: () => tailnetOrphans(api, args),
    remove: ({ kind, id }) => (kind === "device" ? api.deleteDevice(id) : api.deleteKey(id)),
  };
}
