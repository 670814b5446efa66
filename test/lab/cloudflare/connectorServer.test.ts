/** A connector goes away in the middle of a request. If the edge ends its session too early, Node fills the memory. */

import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { certificateFiles, makeCertificates } from "../../../lab/cloudflare/certificates";
import { type Connection } from "../../../lab/cloudflare/edge/connection";
import { type Connectors } from "../../../lab/cloudflare/edge/connectors";
import { connectorServer } from "../../../lab/cloudflare/edge/connectorServer";

const REGISTRAR = `#!/bin/sh\necho '{"call": "register"}' >&3\nexec cat\n`;

it("ends the connection if the connector resets its control stream while a request is open", async () => {
  const folder = mkdtempSync(join(tmpdir(), "edge-"));
  await makeCertificates(folder, "fleet.example");
  const { key, cert } = certificateFiles(folder).edge;
  writeFileSync(join(folder, "registrar"), REGISTRAR, { mode: 0o755 });
  const unregister = jest.fn();
  const register = (connection: Connection) => void connection.open({ ":method": "PUT" });
  const server = connectorServer(
    { isOpen: true, register, unregister } as unknown as Connectors,
    { key: readFileSync(key, "utf8"), cert: readFileSync(cert, "utf8") },
    join(folder, "registrar"),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");

  const streams: ServerHttp2Stream[] = [];
  const connector = createServer().on("stream", (stream: ServerHttp2Stream) => {
    streams.push(stream.on("error", () => undefined));
    if (streams.length === 2) streams[0]?.destroy(new Error("gone"));
  });
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  Object.assign(socket, { alpnProtocol: "h2" });
  connector.emit("connection", socket);
  await new Promise((resolve) => socket.on("close", resolve));

  expect(streams).toHaveLength(2);
  expect(unregister).toHaveBeenCalledTimes(1);
  server.close();
  rmSync(folder, { recursive: true });
});
