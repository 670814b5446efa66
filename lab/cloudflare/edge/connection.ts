import { randomUUID } from "node:crypto";
import { type OutgoingHttpHeaders } from "node:http";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { type TLSSocket } from "node:tls";
import { type TunnelConfiguration } from "../account/tunnels";
import { CONNECTOR_SERVER_NAME } from "../names";

/** This header tells cloudflared that a stream is no ordinary request. */
export const STREAM_KIND = "cf-cloudflared-proxy-connection-upgrade";

/**
 * A connection is lost after this many unanswered pings. They are counted instead of the time, because after a pause of
 * this process the answers are still unread.
 */
const MAX_PINGS = 4;
const PING_MS = 3_000;
const WINDOW_BYTES = 1 << 20;

/** One connection of a cloudflared. The connector dials, but the edge is the HTTP/2 client. */
export class Connection {
  readonly id = randomUUID();
  readonly openedAt = new Date().toISOString();
  readonly originIp: string;
  private readonly session: ClientHttp2Session;

  constructor(private readonly socket: TLSSocket) {
    this.originIp = socket.remoteAddress ?? "";
    this.session = connect(`https://${CONNECTOR_SERVER_NAME}`, {
      createConnection: () => socket,
      settings: { initialWindowSize: WINDOW_BYTES },
    });
    this.session.on("connect", () => {
      if (this.isAlive) this.session.setLocalWindowSize(16 * WINDOW_BYTES);
    });
    this.session.on("error", () => this.end());
    let unanswered = 0;
    const pings = setInterval(() => {
      if (++unanswered > MAX_PINGS) this.end();
      else if (this.isAlive) this.session.ping(() => (unanswered = 0));
    }, PING_MS);
    socket.on("close", () => clearInterval(pings));
  }

  get isAlive(): boolean {
    return !this.session.closed && !this.session.destroyed;
  }

  /** Opens a stream. A failure shows as its `close` event. */
  open(headers: OutgoingHttpHeaders, hasBody = true): ClientHttp2Stream {
    const stream = this.session.request(headers, { endStream: !hasBody });
    // Node ends the writing side when the connector resets a stream. One more write would be an
    // error, after which the stream emits neither `end` nor `close`.
    stream.on("pipe", (source) => stream.once("aborted", () => source.unpipe(stream)));
    return stream.on("error", () => undefined);
  }

  configure({ version, config }: TunnelConfiguration): void {
    if (config === null || !this.isAlive) return;
    this.open({ ":method": "PUT", [STREAM_KIND]: "update-configuration" })
      .end(JSON.stringify({ version, config }))
      .resume();
  }

  end(): void {
    this.session.destroy();
    this.socket.destroy();
  }
}
