import { createServer, type Server } from "node:tls";
import { Connection, STREAM_KIND } from "./connection";
import { type Connectors } from "./connectors";
import { serveControl } from "./registrar";

/**
 * Returns the server that connectors dial. It speaks HTTP/2 only, as on a network that drops UDP.
 * @param registrar the path of that program
 */
export function connectorServer(
  connectors: Connectors,
  certificate: { readonly key: string; readonly cert: string },
  registrar: string,
): Server {
  const server = createServer({ ...certificate, minVersion: "TLSv1.2" }, (socket) => {
    const connection = new Connection(socket);
    const control = connection.open({ [STREAM_KIND]: "control-stream" });
    let isLeaving = false;
    serveControl(registrar, control, {
      register: (registration) => connectors.register(connection, registration),
      unregister() {
        isLeaving = true;
        connectors.unregister(connection);
      },
    });
    control.on("close", () => {
      connectors.unregister(connection);
      // A connector that shuts down still finishes its requests.
      if (isLeaving) return;
      // Node emits this event while nghttp2 still has the stream. Resetting another stream now would make it queue empty
      // frames for this one until the memory is full.
      setImmediate(() => connection.end());
    });
  });
  server.prependListener("connection", (socket: { destroy(): void }) => {
    // The connection ends before its handshake, which cloudflared takes for an outage.
    if (!connectors.isOpen) process.nextTick(() => socket.destroy());
  });
  server.on("tlsClientError", (_, socket) => socket.destroy());
  return server;
}
