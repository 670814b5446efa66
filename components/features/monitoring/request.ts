/** Asks Prometheus and Alertmanager, which listen on their hosts' loopback only: HTTP through an SSH login. */

import { type IncomingMessage, request as httpRequest } from "node:http";
import { type Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Connector } from "../../host/connector";
import { sendRequest } from "../../shared/http";
import { serviceReason, whyNoAnswer } from "../../shared/httpErrors";
import { clean } from "../../shared/untrusted";

/** Milliseconds for one answer. */
const TIMEOUT = 30_000;

export interface MonitorRequest {
  readonly port: number;
  readonly method: "GET" | "POST" | "DELETE";
  /** The path with its query. */
  readonly path: string;
  /** A body that is sent as JSON. */
  readonly body?: object;
}

export type AskMonitor = (request: MonitorRequest) => Promise<unknown>;

/**
 * Logs in to a monitor, and lets `use` ask what runs there.
 * @throws Error with the reason where it cannot be reached, or does not answer as asked
 */
export function withMonitor<T>(
  connector: Connector,
  { connection }: Pick<DeployHostPlan, "connection">,
  use: (ask: AskMonitor) => Promise<T>,
): Promise<T> {
  return connector.withPorts(connection, (open) =>
    use((request) => askMonitor(() => open(request.port), request)),
  );
}

/**
 * @param open makes the connection for one attempt
 * @param deadline milliseconds for one attempt, including `open`
 */
export async function askMonitor(
  open: () => Promise<Duplex>,
  { port, method, path, body }: MonitorRequest,
  deadline = TIMEOUT,
): Promise<unknown> {
  const response = await sendRequest(`http://localhost:${port}${path}`, {
    method,
    json: body,
    deadline,
    transport: (request, signal) => sendOver(open, request, signal),
  }).catch((error: unknown) => {
    throw new Error(whyNoAnswer(error));
  });
  const text = await response.text();
  if (response.status === 200) return text === "" ? null : parse(text);
  const reason = serviceReason(text);
  throw new Error(`status ${response.status}${reason === "" ? "" : `: ${reason}`}`);
}

/**
 * Sends one attempt over an SSH channel. That has no timeouts of its own, so only the signal ends a stalled attempt.
 */
function sendOver(
  open: () => Promise<Duplex>,
  request: Request,
  signal: AbortSignal,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason as Error), { once: true });
    open()
      .then((channel) => exchange(channel, request, signal))
      .then(resolve, reject);
  });
}

async function exchange(channel: Duplex, request: Request, signal: AbortSignal): Promise<Response> {
  const { host, pathname, search } = new URL(request.url);
  const body = request.body ? Buffer.from(await request.arrayBuffer()) : undefined;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = {
      method: request.method,
      path: pathname + search,
      headers: { ...Object.fromEntries(request.headers), host, connection: "close" },
      signal,
      // Only without an agent: any agent, also `false`, would connect by itself.
      createConnection: () => channel,
    };
    httpRequest(options, resolve).on("error", reject).end(body);
  });
  const content = await buffer(response);
  return new Response(content.length > 0 ? content : null, {
    status: Math.min(response.statusCode ?? 599, 599),
    headers: Object.entries(response.headers).map(([name, value]) => [name, String(value)]),
  });
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(`no JSON: ${clean(text).slice(0, 100)}`);
  }
}
