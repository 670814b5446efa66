/** The proxy of the operator's machine: HTTPS_PROXY, HTTP_PROXY and NO_PROXY, which Node's fetch ignores. */

import { isIP } from "node:net";
import type { Dispatcher } from "undici";
import { contains } from "./addressRanges";
import { whyNoAnswer } from "./httpErrors";

/** Hosts that are never reached through a proxy, which would look for them on its own machine. */
const LOCAL = ["localhost", "127.0.0.1", "::1"];

/** Reads a variable, in upper case first, as the Pulumi CLI and its plugins do. */
const variable = (name: string, env: NodeJS.ProcessEnv): string =>
  (env[name] || env[name.toLowerCase()] || "").trim();

export const hasProxy = (env: NodeJS.ProcessEnv): boolean =>
  variable("HTTPS_PROXY", env) !== "" || variable("HTTP_PROXY", env) !== "";

/**
 * @returns undefined for a direct connection
 * @throws TypeError if the variable names no HTTP proxy
 */
export function proxyFor(target: URL, env: NodeJS.ProcessEnv): URL | undefined {
  const isSecure = target.protocol === "https:";
  const name = isSecure ? "HTTPS_PROXY" : "HTTP_PROXY";
  const value = variable(name, env);
  const host = target.hostname.replace(/^\[|\]$/g, "");
  const port = target.port || (isSecure ? "443" : "80");
  const exceptions = variable("NO_PROXY", env)
    .toLowerCase()
    .split(/[,\s]+/);
  if (value === "" || [...LOCAL, ...exceptions].some((entry) => matches(entry, host, port)))
    return undefined;
  const url = value.includes("://") ? value : `http://${value}`;
  // The value is not quoted, because it may have a password.
  if (!/^https?:/i.test(url) || !URL.canParse(url))
    throw new TypeError(`${name}: expected the http:// or https:// address of a proxy`);
  return new URL(url);
}

/** @param entry `*`, a domain with its subdomains, an address or a range; all but a range may have a port */
function matches(entry: string, host: string, port: string): boolean {
  if (entry === "*") return true;
  const [, bracketed, plain, onlyPort] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(entry) ?? [];
  if (onlyPort !== undefined && onlyPort !== port) return false;
  const name = bracketed ?? plain ?? entry;
  if (isIP(host) !== 0) return contains(name, host);
  const domain = name.replace(/^\*?\./, "");
  return domain !== "" && (host === domain || host.endsWith(`.${domain}`));
}

/**
 * Sends a request like `fetch`, through the operator's proxy, which is chosen again after each redirect.
 * @throws TypeError that names the proxy, if there is no response through it
 */
export async function fetchWithProxy(request: Request, signal: AbortSignal): Promise<Response> {
  const { Agent, fetch, Pool, ProxyAgent } = await import("undici");
  /** undici would connect again without end to a proxy that hangs up, unless the error is not its own. */
  class Tunnels extends Pool {
    override connect(options: Dispatcher.ConnectOptions): Promise<Dispatcher.ConnectData> {
      return super.connect(options).catch((cause: unknown) => {
        throw new Error("no tunnel", { cause });
      });
    }
  }
  const clientFactory = (origin: URL, options: object): Dispatcher => new Tunnels(origin, options);
  let proxy: URL | undefined;
  const dispatcher = new Agent({
    factory: (origin): Dispatcher => {
      proxy = proxyFor(new URL(origin), process.env);
      // Many proxies allow CONNECT only to port 443, so plain HTTP is forwarded.
      return proxy
        ? new ProxyAgent({ uri: proxy.href, proxyTunnel: false, clientFactory })
        : new Pool(origin);
    },
  });
  const { url, method, redirect } = request;
  try {
    const body = request.body && (await request.arrayBuffer());
    const options = { method, headers: [...request.headers], body, redirect, signal, dispatcher };
    const response = await fetch(url, options);
    const content = response.body && (await response.arrayBuffer());
    const status = Math.min(response.status, 599);
    return new Response(content, { status, headers: [...response.headers] });
  } catch (error) {
    if (proxy === undefined || signal.aborted) throw error;
    throw new TypeError(`${whyNoAnswer(innermost(error))}, through the proxy ${proxy.host}`);
  } finally {
    // A connection to a proxy that does not answer would keep the process alive.
    void dispatcher.destroy();
  }
}

/** Returns the error whose cause is the innermost one: a proxy's refusal of a tunnel is the cause of a cause. */
function innermost(error: unknown): unknown {
  const { cause } = error as { cause?: { cause?: unknown } };
  return cause?.cause ? innermost(cause) : error;
}
