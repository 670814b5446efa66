/** Tailscale's and Cloudflare's APIs for the tour, in memory and on the loopback. */

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { type AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { Account } from "../../../lab/cloudflare/account/account";
import { apiServer } from "../../../lab/cloudflare/api/server";
import { Connectors } from "../../../lab/cloudflare/edge/connectors";
import { type SimulatedHosts } from "../../../lab/simulation/hosts";

const API_TOKEN = "tour".padEnd(40, "0");
const SHA256 = { x86_64: "0".repeat(64) };

/**
 * Starts both APIs, and returns the stack's settings that turn the tailnet and the tunnels on.
 * @param hosts without them, Tailscale's API has no list of devices
 */
export async function startApis(hosts?: SimulatedHosts): Promise<Record<string, unknown>> {
  const account = new Account();
  account.tokens.push({ id: account.id, value: API_TOKEN, permissions: "all" });
  const cloudflare = await listen(apiServer(account, new Connectors(account)).server);
  return {
    "tailscale:baseUrl": await listen(tailscaleServer(hosts)),
    "tailscale:apiKey": API_TOKEN,
    "p2p:tailnet": { version: "1.106.7", sha256: SHA256 },
    "cloudflare:baseUrl": `${cloudflare}/client/v4`,
    "cloudflare:apiToken": API_TOKEN,
    "p2p:cloudflare": {
      accountId: account.id,
      zone: account.zones[0]?.name,
      cloudflared: { version: "2026.8.2", sha256: SHA256 },
    },
  };
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  server.on("connection", (socket) => socket.unref());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Lists the hosts that have joined, under the IDs and names that their probes report. */
function devicesOf(hosts: SimulatedHosts): object[] {
  return hosts.all().flatMap(({ device }) => {
    if (!device) return [];
    const { hostname, tags } = device.spec;
    const id = `n${hostname}`;
    return {
      id,
      nodeId: id,
      name: `${hostname}.lab.ts.net`,
      hostname,
      tags,
      addresses: [device.address],
    };
  });
}

/** Stores the policy and the auth keys. The lab's complete API, in lab/tailnet, would have to be built with Go. */
function tailscaleServer(hosts: SimulatedHosts | undefined): Server {
  let policy = JSON.stringify({ acls: [{ action: "accept", src: ["*"], dst: ["*:*"] }] });
  const keys = new Map<string, object>();

  function createKey(wanted: { expirySeconds: number }): object {
    const id = `k${keys.size + 1}`;
    const created = new Date();
    const expires = new Date(created.getTime() + wanted.expirySeconds * 1000);
    const key = { ...wanted, id, keyType: "auth", key: `tskey-auth-${id}-tour`, created, expires };
    keys.set(`keys/${id}`, key);
    return key;
  }

  function answer(path: string, body: string): string | object | undefined {
    if (path === "acl") return (policy = body || policy);
    if (path === "acl/validate" || path === "dns/configuration") return {};
    if (path === "devices" && hosts) return { devices: devicesOf(hosts) };
    if (path !== "keys") return keys.get(path);
    return body
      ? createKey(JSON.parse(body) as { expirySeconds: number })
      : { keys: [...keys.values()] };
  }

  return createServer((request, reply) => {
    const [, path = ""] = /\/tailnet\/[^/]+\/([^?]*)/.exec(request.url ?? "") ?? [];
    void text(request).then((body) => {
      const result = answer(path, body);
      reply.statusCode = result === undefined ? 404 : 200;
      reply.end(typeof result === "string" ? result : JSON.stringify(result));
    });
  });
}
