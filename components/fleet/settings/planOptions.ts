/** Picks the stack's settings that the plan depends on. */

import { type FirewallSettings } from "../../../hosts/plan/firewall";
import { type PlanOptions } from "../../../hosts/plan/planFleet";
import { type Failover } from "../../../hosts/plan/types";
import { type PathsSettings } from "./features/paths";
import { brokerOf, type RelaySettings } from "./features/relay";
import { type TailnetSettings } from "./features/tailnet";
import { type CloudflareSettings } from "./features/tunnels";

export function planOptionsOf(config: {
  readonly controller?: string | undefined;
  readonly cloudflare: CloudflareSettings | null;
  readonly env?: Readonly<Record<string, string>>;
  readonly failedOver?: Failover | undefined;
  readonly firewall: FirewallSettings | null;
  readonly fleetId?: string | undefined;
  readonly hasIdentities?: true;
  readonly paths: PathsSettings | null;
  readonly relay: RelaySettings | null;
  readonly tailnet: TailnetSettings | null;
}): PlanOptions {
  const { controller, cloudflare, env = {}, firewall, paths, relay, tailnet } = config;
  const broker = brokerOf(relay);
  return {
    ...(controller === undefined ? {} : { controller }),
    ...(cloudflare === null ? {} : { tunnels: cloudflare }),
    ...(paths === null ? {} : { paths }),
    tailnet: tailnet !== null,
    relay: relay !== null,
    ...(relay?.open && { openRelay: true }),
    ...(broker === null ? {} : { broker }),
    firewall,
    ...(config.fleetId !== undefined && { fleetId: config.fleetId }),
    ...(config.hasIdentities ? { hasIdentities: true } : {}),
    ...(config.failedOver ? { failover: config.failedOver } : {}),
    ...(Object.keys(env).length === 0 ? {} : { env }),
  };
}
