/** Builds a tunnel's ingress rules, in the format of its remote configuration. */

export interface OriginRequest {
  /** The time limit for a connection, in seconds. */
  readonly connectTimeout: number;
  readonly tcpKeepAlive: number;
  readonly keepAliveTimeout: number;
  readonly keepAliveConnections: number;
}

export interface IngressRule {
  readonly hostname?: string;
  /** Go regular expression for the URL's path. */
  readonly path?: string;
  readonly service: string;
  readonly originRequest?: OriginRequest;
}

/**
 * URL paths of requests between nodes: health, membership, gossip, elections and the relay's queue. The daemon's GET
 * requests that change state (`/admin/*`, `/work/*`), its jobs and its files are left out.
 */
export const P2P_PATHS: readonly string[] = [
  "/health",
  "/status",
  "/heartbeat",
  "/gossip",
  "/gossip/anti-entropy",
  "/coordinator",
  "/election",
  "/election/[a-z_-]+",
  "/relay/(peers|heartbeat|enqueue|status|health)",
];

/** The pattern is anchored, because cloudflared matches it anywhere in the path. */
export const P2P_PATH_PATTERN = `^(${P2P_PATHS.join("|")})$`;

/** Timeouts for a daemon that hangs. Heartbeats come every 15 s. */
const ORIGIN: OriginRequest = {
  connectTimeout: 5,
  tcpKeepAlive: 15,
  keepAliveTimeout: 60,
  keepAliveConnections: 16,
};

/**
 * Returns the rule for one name, and the catch-all rule that Cloudflare requires at the end.
 * @param port TCP port on the connector's host
 */
export function ingressRules(hostname: string, port: number, paths: "p2p" | "all"): IngressRule[] {
  return [
    {
      hostname,
      ...(paths === "p2p" ? { path: P2P_PATH_PATTERN } : {}),
      service: `http://localhost:${port}`,
      originRequest: ORIGIN,
    },
    { service: "http_status:404" },
  ];
}
