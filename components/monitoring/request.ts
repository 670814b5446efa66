/** Asks Prometheus and Alertmanager, which listen on their hosts' loopback only: HTTP through an SSH login. */

import { request as httpRequest } from "node:http";
import { type Duplex } from "node:stream";
import { text as textOf } from "node:stream/consumers";
import { type Client } from "ssh2";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { clean } from "../host/untrusted";
import { Budget } from "../host/probe/budget";
import { makeDialContext, withLogin } from "../host/probe/dial";
import { DEADLINE } from "../host/probe/limits";

/** Milliseconds for one answer. */
const TIMEOUT = 30_000;

export interface MonitorRequest {
  readonly port: number;
  readonly method: "GET" | "POST" | "DELETE";
  /** With its query. */
  readonly path: string;
  /** Sent as JSON. */
  readonly body?: unknown;
}

export type AskMonitor = (request: MonitorRequest) => Promise<unknown>;

/**
 * Logs in to a monitor, and lets `use` ask what runs there.
 * @throws Error with the reason where it cannot be reached, or does not answer as asked
 */
export function withMonitor<T>(
  { connection }: Pick<DeployHostPlan, "connection">,
  use: (ask: AskMonitor) => Promise<T>,
): Promise<T> {
  return withLogin(connection, makeDialContext(), new Budget(DEADLINE), (client) =>
    use(async (request) => send(await connect(client, request.port), request)),
  );
}

function connect(client: Client, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    client.forwardOut("127.0.0.1", 0, "127.0.0.1", port, (error, channel) => {
      if (error) reject(new Error(`nothing answers at its port ${port} (${clean(error.message)})`));
      else resolve(channel);
    });
  });
}

function send(channel: Duplex, { port, method, path, body }: MonitorRequest): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const sent = httpRequest({
      ...{ method, path, timeout: TIMEOUT },
      // Only without an agent: any agent, also `false`, would connect by itself.
      createConnection: () => channel,
      headers: {
        host: `localhost:${port}`,
        connection: "close",
        ...(body === undefined ? {} : { "content-type": "application/json" }),
      },
    });
    sent.on("timeout", () => sent.destroy(new Error("no answer within 30 s")));
    sent.on("error", reject);
    sent.on("response", (response) => {
      textOf(response).then((text) => {
        if (response.statusCode === 200) resolve(text === "" ? null : parse(text));
        else reject(new Error(`status ${response.statusCode}: ${clean(text).slice(0, 300)}`));
      }, reject);
    });
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(`no JSON: ${clean(text).slice(0, 100)}`);
  }
}
