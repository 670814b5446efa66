import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import { constants } from "node:http2";
import { type Duplex } from "node:stream";
import { STREAM_KIND } from "./connection";
import { type Connectors } from "./connectors";
import { toOrigin, toVisitor } from "./headers";
import { BAD_GATEWAY, NO_CONNECTOR, sendPage, TIMED_OUT } from "./pages";

/** Time limit for an origin's response headers in milliseconds (Cloudflare: 120 s, then error 524). */
const HEAD_TIMEOUT = 120_000;

export interface Forwarding {
  readonly request: IncomingMessage;
  readonly tunnelId: string;
  /** The visitor's address. */
  readonly address: string;
  readonly ray: string;
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
}

/** Forwards a request to one of the tunnel's connectors, and streams the response back. */
export function forward(
  connectors: Connectors,
  { request, tunnelId, address, ray }: Forwarding,
  response: ServerResponse,
): void {
  const connection = connectors.pick(tunnelId);
  if (connection === undefined) return sendPage(response, NO_CONNECTOR, ray);
  const stream = connection.open(toOrigin(request, address, ray), hasBody(request));
  if (hasBody(request)) request.pipe(stream);
  stream.setTimeout(HEAD_TIMEOUT, () => sendPage(response, TIMED_OUT, ray));
  stream.on("response", (answer) => {
    if (response.headersSent) return;
    stream.setTimeout(0);
    response.writeHead(answer[":status"] ?? 502, toVisitor(answer, ray).flat());
    // The headers go at once, because an event stream may be silent for a while.
    response.flushHeaders();
    stream.pipe(response, { end: false });
    // A stream that was cut ends too, and must not look whole to the visitor.
    stream.on("end", () =>
      stream.rstCode || stream.destroyed ? response.destroy() : response.end(),
    );
  });
  stream.on("close", () => {
    if (!response.writableEnded) sendPage(response, BAD_GATEWAY, ray);
  });
  response.on("close", () => {
    // After an early answer, the rest of the request would block the visitor's next one.
    request.unpipe().resume();
    stream.close(constants.NGHTTP2_CANCEL);
    stream.destroy();
  });
}

/** Forwards the opening of a WebSocket. After the 101, both sides exchange raw data. */
export function forwardUpgrade(
  connectors: Connectors,
  { request, tunnelId, address, ray }: Forwarding,
  visitor: Duplex,
  head: Buffer,
): void {
  let hasAnswered = false;
  const answerWith = (status: number, headers: string[][] = []): void => {
    hasAnswered = true;
    const own = status === 101 ? "Connection: Upgrade\r\nUpgrade: websocket" : "Connection: close";
    const lines = [`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ""}`, own];
    visitor.write([...lines, ...headers.map((pair) => pair.join(": ")), "", ""].join("\r\n"));
  };
  const end = (status: number): void => {
    if (!hasAnswered) answerWith(status);
    visitor.end(() => visitor.destroy());
  };
  if (request.headers.upgrade?.toLowerCase() !== "websocket") return end(400);
  const connection = connectors.pick(tunnelId);
  if (connection === undefined) return end(NO_CONNECTOR.status);
  const stream = connection.open({
    ...toOrigin(request, address, ray),
    [STREAM_KIND]: "websocket",
  });
  stream.on("response", (answer) => {
    // HTTP/2 has no status 101, so cloudflared sends 200 for it.
    const status = answer[":status"] ?? 502;
    answerWith(status === 200 ? 101 : status, toVisitor(answer, ray));
    if (head.length > 0) stream.write(head);
    visitor.pipe(stream).pipe(visitor);
  });
  stream.on("close", () => end(BAD_GATEWAY.status));
  visitor.on("close", () => stream.destroy());
}
