/** Pulumi mocks for tunnels that return only what Cloudflare would return. */

import { type Registered, startStrictMocks } from "../../../mocks";
import { showAccess } from "./fakeCloudflare";

const ANSWERS: Readonly<Record<string, (name: string) => Record<string, unknown>>> = {
  "cloudflare:index/zeroTrustTunnelCloudflared:ZeroTrustTunnelCloudflared": () => ({}),
  "cloudflare:index/zeroTrustTunnelCloudflaredConfig:ZeroTrustTunnelCloudflaredConfig": () => ({}),
  "cloudflare:index/dnsRecord:DnsRecord": () => ({}),
  "cloudflare:index/zeroTrustAccessPolicy:ZeroTrustAccessPolicy": () => ({}),
  "cloudflare:index/zeroTrustAccessApplication:ZeroTrustAccessApplication": () => ({}),
  "cloudflare:index/zeroTrustAccessServiceToken:ZeroTrustAccessServiceToken": (name) => ({
    clientId: `${name}.access`,
    clientSecret: `${name}-secret`,
    expiresAt: "2099-01-01T00:00:00Z",
  }),
};

const COMPONENTS = ["NodeTunnel", "EntryTunnel", "TunnelAccess"];

/** Short names of types: `ZeroTrustTunnelCloudflared`, `NodeTunnel`. */
export function shortType(type: string): string {
  return type.split(":").at(-1) ?? type;
}

/**
 * @param preview true: ids are unknown, as for resources that are not created yet
 * @param state resources in the engine's state, by URN
 */
export async function startCloudflareMocks(
  preview = false,
  state: Record<string, unknown> = {},
): Promise<Registered[]> {
  return startStrictMocks(
    (type, name, values, importId) => {
      if (COMPONENTS.includes(shortType(type))) return { id: "", state: {} };
      const answer = ANSWERS[type];
      if (!answer) throw new Error(`unknown type ${type}`);
      if (preview) return { id: undefined, state: values };
      const id = importId ? importId.replace(/.*\//, "") : `${name}-id`;
      showAccess(shortType(type), id, values);
      return { id, state: { ...values, ...answer(name) } };
    },
    preview,
    "p2p",
    state,
  );
}
