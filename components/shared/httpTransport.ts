/** Sends one request over HTTP/1.1, directly or through the operator's proxy. */

import type { Dispatcher } from "undici";
import { whyNoAnswer } from "./httpErrors";
import { hasProxy, proxyFor } from "./httpProxy";

/**
 * With HTTP/2 a deadline ends only its own stream, so later calls would wait on the same dead connection. A server that
 * closes the connection would also fail all POSTs that share it.
 */
const HTTP_1 = { allowH2: false } as const;

/** Keeps direct connections open between calls. */
let direct: Dispatcher | undefined;

/**
 * Sends a request like `fetch`. The proxy is chosen again after each redirect.
 * @throws TypeError that names the proxy, if there is no response through it
 */
export async function fetchOnce(request: Request, signal: AbortSignal): Promise<Response> {
  const { Agent, buildConnector, Pool, ProxyAgent } = await import("undici");
  if (!hasProxy(process.env)) return fetchThrough((direct ??= new Agent(HTTP_1)), request, signal);

  const connect = buildConnector(HTTP_1);
  // ProxyAgent passes an IP address as the server's name too, which TLS forbids. The connector finds the right one.
  const toProxy = (origin: string | URL): Dispatcher =>
    new Pool(origin, {
      connect: (options, done) => connect({ ...options, servername: undefined }, done),
    });
  let proxy: URL | undefined;
  const dispatcher = new Agent({
    factory: (origin): Dispatcher => {
      const target = new URL(origin);
      proxy = proxyFor(target, process.env);
      if (!proxy) return new Pool(origin, HTTP_1);
      // Many proxies allow CONNECT only to port 443, so plain HTTP is forwarded.
      return target.protocol === "http:"
        ? new ProxyAgent({ uri: proxy.href, proxyTunnel: false, factory: toProxy })
        : new ProxyAgent({ uri: proxy.href, clientFactory: toProxy, requestTls: HTTP_1 });
    },
  });
  try {
    return await fetchThrough(dispatcher, request, signal);
  } catch (error) {
    if (proxy === undefined || signal.aborted) throw error;
    throw new TypeError(`${whyNoAnswer(innermost(error))}, through the proxy ${proxy.host}`);
  } finally {
    // A connection to a proxy that does not answer would keep the process alive.
    void dispatcher.destroy();
  }
}

/** Uses undici's own `fetch`, because Node's fits only the dispatchers of the version that Node contains. */
async function fetchThrough(
  dispatcher: Dispatcher,
  request: Request,
  signal: AbortSignal,
): Promise<Response> {
  const { fetch } = await import("undici");
  const { url, method, redirect } = request;
  const body = request.body && (await request.blob());
  const options = { method, headers: [...request.headers], body, redirect, signal, dispatcher };
  const response = await fetch(url, options);
  const content = response.body && (await response.arrayBuffer());
  // Servers send statuses up to 999, which the constructor refuses.
  const status = Math.min(response.status, 599);
  return new Response(content, { status, headers: [...response.headers] });
}

/** Returns the error whose cause is the innermost one: a proxy's refusal of a tunnel is the cause of a cause. */
function innermost(error: unknown): unknown {
  const { cause } = error as { cause?: { cause?: unknown } };
  return cause?.cause ? innermost(cause) : error;
}
