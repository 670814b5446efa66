/** A connector in another process, over a Unix socket: simulated hosts for the real CLI, or a lab's hosts for a test. */

import { once } from "node:events";
import { createServer, request, type Server } from "node:http";
import { json } from "node:stream/consumers";
import { type Connector } from "../../components/host/connector";
import { type ProbeResult } from "../../components/host/probe/types";

/** The path of the socket, for program.ts. */
export const SOCKET_VARIABLE = "SIMULATED_HOSTS";

type Method = "probe" | "stage" | "runPhase" | "disarm" | "run";

export async function serveConnector(connector: Connector, socket: string): Promise<Server> {
  const call = async (method: Method, words: unknown): Promise<unknown> => {
    const result: unknown = await Reflect.apply(connector[method], connector, words as unknown[]);
    return result instanceof Map ? [...result] : result;
  };
  const server = createServer((asked, reply) => {
    json(asked)
      .then((words) => call(asked.url?.slice(1) as Method, words))
      .then(
        (result) => reply.end(JSON.stringify({ result })),
        (error: Error) => reply.end(JSON.stringify({ error: error.stack })),
      );
  });
  await once(server.listen(socket), "listening");
  return server;
}

export function remoteConnector(socketPath: string): Connector {
  const call = async <T>(method: Method, words: readonly unknown[]): Promise<T> => {
    // The client closes the connection. If the server did, the last write of a long request could fail.
    const headers = { connection: "keep-alive" };
    const asked = request({
      socketPath,
      method: "POST",
      path: `/${method}`,
      headers,
      agent: false,
    });
    const [reply] = await once(asked.end(JSON.stringify(words)), "response");
    const { result, error } = (await json(reply)) as { result: T; error?: string };
    if (error !== undefined) throw new Error(error);
    return result;
  };
  const missing = (): Promise<never> => Promise.reject(new Error("the bridge does not carry this"));
  return {
    probe: async (...words) => new Map(await call<[string, ProbeResult][]>("probe", words)),
    stage: (...words) => call("stage", words),
    runPhase: (...words) => call("runPhase", words),
    disarm: (...words) => call("disarm", words),
    run: (...words) => call("run", words),
    stream: missing,
    withPorts: missing,
    scanKeys: missing,
    close: () => Promise.resolve(),
  };
}
