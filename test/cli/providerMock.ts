/** The providers' lists of machines as they are documented: each provider's pages, and an API that serves them. */

import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";

export const KEY = "planted-key";
export const ACCOUNT = "123456789012";
export const range = (count: number, from = 1) => Array.from({ length: count }, (_, n) => n + from);
export const addressOf = (n: number) => `203.0.113.${n}`;

export function idOf(provider: ProviderName, n: number): string {
  if (provider === "lambda") return `${n}`.padStart(32, "a");
  return provider === "vast" || provider === "hetzner" ? `${4711000 + n}` : `m-${n}`;
}

export const SCOPES: Partial<Record<ProviderName, string>> = {
  vast: "ours",
  runpod: "ours",
  vultr: "ours",
  aws: `${ACCOUNT}/us-east-1`,
  nebius: "project-a",
};

/** @param place a region or project */
export function machine(provider: ProviderName, n: number, place?: string): object {
  const [id, ip] = [idOf(provider, n), addressOf(n)];
  return {
    vast: {
      id: Number(id),
      actual_status: "running",
      public_ipaddr: ip,
      ports: { "22/tcp": [{ HostPort: "22" }] },
    },
    runpod: { id, status: "RUNNING", ssh: { direct: { host: ip, port: 22, username: "root" } } },
    vultr: { id, status: "active", main_ip: ip },
    hetzner: { id: Number(id), status: "running", public_net: { ipv4: { ip } } },
    lambda: { id, status: "active", ip },
    aws: {
      InstanceId: id,
      State: { Name: "running" },
      PublicIpAddress: ip,
      Placement: { AvailabilityZone: `${place ?? "us-east-1"}a` },
    },
    nebius: {
      metadata: { id, parent_id: place ?? "project-a" },
      status: { state: "RUNNING", network_interfaces: [{ public_ip_address: { address: ip } }] },
    },
  }[provider];
}

/** An inventory with these machines, as `fleet sync` would have left it. */
export function inventory(
  provider: ProviderName,
  numbers: readonly number[],
  scopeOf: (n: number) => string | undefined = () => SCOPES[provider],
): string {
  const entry = (n: number) => {
    const [{ idKey }, id, scope] = [PROVIDERS[provider], idOf(provider, n), scopeOf(n)];
    const values = [
      `ssh_host: ${addressOf(n)}`,
      ...(idKey ? [`${idKey}: ${id}`] : []),
      ...(scope ? [`provider_scope: ${scope}`] : []),
      "status: ready",
    ];
    return `  ${provider}-${id}:\n${values.map((value) => `    ${value}\n`).join("")}`;
  };
  return `hosts:\n${numbers.map(entry).join("")}`;
}

/** Needs encoding in a query. */
const tokenOf = (page: number) => `after+${page}==`;

/** @param page from 1 */
export function pageOf(
  provider: ProviderName,
  all: readonly object[],
  page = 1,
  size = Infinity,
  kind = "instances",
): object {
  const items = all.slice(page === 1 ? 0 : (page - 1) * size, page * size);
  const hasMore = page * size < all.length;
  const next = hasMore ? tokenOf(page + 1) : null;
  const links = { next: next ?? "", prev: page > 1 ? tokenOf(page - 1) : "" };
  const pagination = {
    page,
    previous_page: page > 1 ? page - 1 : null,
    next_page: hasMore ? page + 1 : null,
    total_entries: all.length,
  };
  return {
    vast: { success: true, total_instances: all.length, next_token: next, instances: items },
    runpod: { pods: items, pagination: { hasNextPage: hasMore, nextCursor: next } },
    vultr: { [kind]: items, meta: { total: all.length, links } },
    hetzner: { servers: items, meta: { pagination } },
    // Lambda documents no paging. This is the form that it must not be able to start unnoticed.
    lambda: { data: items, page_token: next },
    aws: { Reservations: [{ OwnerId: ACCOUNT, Instances: items }], NextToken: next ?? undefined },
    nebius: { items, next_page_token: next ?? undefined },
  }[provider];
}

/** Path → provider, the parameter for the page, and the key of Vultr's list. */
const ROUTES: Readonly<Record<string, readonly [ProviderName, string, string?]>> = {
  "/api/v1/instances/": ["vast", "after_token"],
  "/v2/pods": ["runpod", "cursor"],
  "/v2/instances": ["vultr", "cursor"],
  "/v2/bare-metals": ["vultr", "cursor", "bare_metals"],
  "/v1/servers": ["hetzner", "page"],
  "/api/v1/instances": ["lambda", "page_token"],
};

export type Reply = readonly [status: number, body: unknown];

/** Every tenth machine is a member of a RunPod cluster, or bare metal at Vultr. */
const isSpecial = (n: number) => n % 10 === 0;

export class ProviderApi {
  machines: readonly number[] = [];
  requests: string[] = [];
  /** May replace the reply to a request; they count from 1. */
  fault: (request: number, url: URL, reply: Reply) => Reply = (_, __, reply) => reply;
  origin = "";

  private readonly server = createServer((request, response) => {
    const url = new URL(request.url ?? "", this.origin);
    this.requests.push(request.url ?? "");
    const isKnown = request.headers.authorization === `Bearer ${KEY}`;
    const reply = isKnown ? this.reply(url) : refusal(url);
    const [status, body] = this.fault(this.requests.length, url, reply);
    response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
  });

  async start(): Promise<void> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    this.origin = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }

  reset(machines: readonly number[], fault: ProviderApi["fault"] = (_, __, reply) => reply): void {
    [this.machines, this.requests, this.fault] = [machines, [], fault];
  }

  reply({ pathname, searchParams }: URL): Reply {
    if (pathname === "/api/v0/instances/") return [410, { error: "deprecated_endpoint" }];
    const pod = this.machines.find((n) => pathname === `/v2/pods/${idOf("runpod", n)}`);
    if (pod !== undefined) return [200, machine("runpod", pod)];
    const route = ROUTES[pathname];
    if (!route) return [404, { title: "Not Found", status: 404, detail: "not found" }];
    const [provider, parameter, kind] = route;
    const token = searchParams.get(parameter) ?? "1";
    const page = range(99).find((n) => token === `${n}` || token === tokenOf(n));
    if (page === undefined) return [400, { error: "invalid token" }];
    const isListed = (n: number) =>
      provider === "vultr"
        ? isSpecial(n) === (kind === "bare_metals")
        : provider !== "runpod" ||
          !isSpecial(n) ||
          searchParams.get("includeClusterPods") === "true";
    const hidden = provider === "runpod" ? { ssh: { direct: null }, runtime: null } : {};
    const all = this.machines.filter(isListed).map((n) => ({ ...machine(provider, n), ...hidden }));
    const size = provider === "vast" ? Math.min(25, Number(searchParams.get("limit") ?? 5)) : 25;
    return [200, pageOf(provider, all, page, size, kind)];
  }
}

function refusal({ pathname }: URL): Reply {
  return ROUTES[pathname]?.[0] === "vast"
    ? [404, { success: false, error: "auth_error", msg: "Invalid user key" }]
    : [401, { error: { message: "unable to authenticate" } }];
}
