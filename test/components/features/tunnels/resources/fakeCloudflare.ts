/** A fake Cloudflare API for the program's own calls: answers from lists and records every change. */

import { createServer, type Server } from "node:http";
import { type AddressInfo } from "node:net";
import {
  CloudflareApi,
  type FoundApplication,
  type FoundPolicy,
  type FoundRecord,
  type FoundTunnel,
} from "../../../../../components/features/tunnels/api";
import { type IngressRule } from "../../../../../components/features/tunnels/ingress";

export interface FakeCloudflare {
  readonly api: CloudflareApi;
  readonly server: Server;
  tunnels: (FoundTunnel & { token?: string })[];
  records: FoundRecord[];
  zones: { id: string; name: string }[];
  serviceTokens: { id: string; name: string }[];
  policies: FoundPolicy[];
  apps: FoundApplication[];
  /** Rules by tunnel; those of other tunnels cannot be read. */
  readonly rules: Record<string, readonly IngressRule[]>;
  /** If set, the response to every call. */
  fault: { status: number; body: unknown; headers?: Record<string, string> } | undefined;
  /** `METHOD path body` of every call that changes or deletes an object. */
  readonly changes: string[];
  /** Names of tunnels and records that were created. */
  readonly made: string[];
  /** Every call. */
  readonly calls: string[];
}

let newest: FakeCloudflare | undefined;

/** Shows in the newest fake what the provider has created or updated of Access, as Cloudflare's API would. */
export function showAccess(type: string, id: string, values: Record<string, unknown>): void {
  if (!newest) return;
  const others = <T extends { id: string }>(all: T[]): T[] => all.filter((one) => one.id !== id);
  if (type === "ZeroTrustAccessApplication")
    newest.apps = [...others(newest.apps), { ...values, id } as unknown as FoundApplication];
  if (type !== "ZeroTrustAccessPolicy") return;
  const { name, decision, includes } = values as {
    name: string;
    decision: string;
    includes: { serviceToken: { tokenId: string } }[];
  };
  const include = includes.map((rule) => ({
    service_token: { token_id: rule.serviceToken.tokenId },
  }));
  newest.policies = [...others(newest.policies), { id, name, decision, include }];
}

export async function startFakeCloudflare(): Promise<FakeCloudflare> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const fake: FakeCloudflare = {
    api: new CloudflareApi(
      { baseUrl: `http://127.0.0.1:${port}/client/v4`, headers: { Authorization: "Bearer t0ken" } },
      1,
    ),
    server,
    tunnels: [],
    records: [],
    zones: [{ id: "z".repeat(32), name: "example.com" }],
    serviceTokens: [],
    policies: [],
    apps: [],
    rules: {},
    fault: undefined,
    changes: [],
    made: [],
    calls: [],
  };
  server.on("request", (request, response) => {
    let text = "";
    request.on("data", (chunk: Buffer) => (text += chunk.toString()));
    request.on("end", () => {
      const url = new URL(request.url ?? "/", "http://fake");
      const path = url.pathname.replace("/client/v4/", "");
      const method = request.method ?? "";
      fake.calls.push(`${method} ${path}${url.search}`);
      if (method !== "GET" && method !== "POST")
        fake.changes.push(`${method} ${path} ${text}`.trimEnd());
      const send = (status: number, body: unknown, headers = {}) => {
        response.writeHead(status, { "Content-Type": "application/json", ...headers });
        response.end(typeof body === "string" ? body : JSON.stringify(body));
      };
      if (fake.fault) return send(fake.fault.status, fake.fault.body, fake.fault.headers);
      const result =
        method === "POST" ? make(fake, path, text) : answer(fake, method, path, url.searchParams);
      if (result === undefined)
        return send(404, { success: false, errors: [{ code: 1003, message: "not found" }] });
      send(200, { success: true, errors: [], messages: [], ...result });
    });
  });
  newest = fake;
  return fake;
}

/** The same ids as Pulumi's mocks assign to the resources. */
function make(fake: FakeCloudflare, path: string, text: string) {
  const body = JSON.parse(text) as FoundRecord & { tunnel_secret?: string };
  const label = body.name.replace(/\..*/, "").replace("p2p", "entry");
  const isTunnel = path.endsWith("/cfd_tunnel");
  const id = `${label}-${isTunnel ? "tunnel" : "record"}-id`;
  fake.made.push(`${isTunnel ? "tunnel" : "record"} ${body.name}`);
  if (isTunnel) fake.tunnels.push({ id, name: body.name });
  else fake.records.push({ ...body, id });
  return { result: { id } };
}

function answer(fake: FakeCloudflare, method: string, path: string, query: URLSearchParams) {
  const page = <T>(items: readonly T[]) => {
    const size = Number(query.get("per_page"));
    const number = Number(query.get("page"));
    return {
      result: items.slice((number - 1) * size, number * size),
      result_info: { page: number, total_count: items.length },
    };
  };
  const [, kind] = /^accounts\/[^/]+\/access\/(service_tokens|policies|apps)$/.exec(path) ?? [];
  if (kind === "apps") return page(fake.apps);
  if (kind !== undefined) return page(kind === "policies" ? fake.policies : fake.serviceTokens);
  if (method !== "GET" && path.includes("/access/")) return { result: {} };
  if (path === "zones")
    return { result: fake.zones.filter(({ name }) => name === query.get("name")) };
  if (/^zones\/[^/]+\/dns_records$/.test(path)) return page(fake.records);
  if (path.endsWith("/dns_records/usage"))
    return { result: { record_quota: 200, record_usage: fake.records.length } };
  if (/^accounts\/[^/]+\/cfd_tunnel$/.test(path)) return page(fake.tunnels);
  const [, id, below] = /^accounts\/[^/]+\/cfd_tunnel\/([^/]+)(\/.*)?$/.exec(path) ?? [];
  const tunnel = fake.tunnels.find((one) => one.id === id);
  if (method === "DELETE" && below === "/connections") return { result: null };
  if (method === "PATCH" || method === "PUT") return { result: {} };
  if (below === "/configurations" && fake.rules[id ?? ""])
    return { result: { config: { ingress: fake.rules[id ?? ""] } } };
  if (!tunnel) return undefined;
  if (below === "/token") return { result: tunnel.token ?? "" };
  return below === undefined ? { result: tunnel } : undefined;
}
