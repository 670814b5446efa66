/** Builds what tunnels add to a host: cloudflared, its connector services, and their secret files. */

import { toolPath } from "../../host/names";
import { downloadUrl } from "../../host/pinnedPrograms";
import {
  type HostPart,
  type SecretFile,
  type SupportService,
  type Tool,
  type ToolSource,
} from "../../host/spec";

/** The token of the node's own tunnel. */
export const TUNNEL_TOKEN = "/etc/ringrift/tunnel-token";
/** The token of the fleet's shared entry; only effective voters have it. */
export const ENTRY_TOKEN = "/etc/ringrift/entry-token";
/**
 * Credentials for requests to other nodes' names with Access: JSON with `client_id` and `client_secret`, the values of
 * the headers CF-Access-Client-Id and CF-Access-Client-Secret.
 */
export const ACCESS_TOKEN = "/etc/ringrift/access-token.json";

/** The loopback ports for `/ready` and `/metrics`. Every other cloudflared takes one of 20241 to 20245 by default. */
const METRICS = { cloudflared: 28771, entry: 28772 } as const;

/** README.md has the measurements behind these flags and times. */
const TIMING = [
  // This is how many times the pause between attempts doubles. cloudflared never gives up, whatever the number.
  "--retries",
  "1",
  // Where UDP is dropped, it tries QUIC at this many further addresses before it falls back to HTTP/2.
  "--max-edge-addr-retries",
  "1",
  "--grace-period",
  "2s",
];
const READY_SECONDS = 60;
/** After SIGTERM, cloudflared takes no new requests, but never exits while a forwarder's WebSocket is open. */
const STOP_SECONDS = 4;

/** The content of a secret file. It is unknown until Cloudflare has created its object. */
export interface Secret {
  readonly content: string;
  /** Keyed digest. */
  readonly digest: string;
}

/** A token is null if the host needs it but its value is not known yet, as in the preview of a new tunnel. */
export interface TunnelPartOptions {
  readonly version: string;
  readonly sha256: { readonly x86_64?: string; readonly aarch64?: string };
  /** Base URL of a mirror; null: the vendor's own. */
  readonly mirror: string | null;
  readonly protocol: "auto" | "http2" | "quic";
  /** User that runs the connectors and owns the secret files. */
  readonly user: string;
  /**
   * True in a container. Container providers often drop UDP, so that `auto` would take longer at each start.
   */
  readonly container: boolean;
  /** The token of the node's own tunnel; undefined if it has none. */
  readonly token: Secret | null | undefined;
  /** The entry's token; undefined if the host does not serve the entry. */
  readonly entryToken: Secret | null | undefined;
  /** The service token; undefined if Access is off. */
  readonly accessToken: Secret | null | undefined;
}

/** Stands for a digest that is not known yet; it differs from every digest on a host. */
const PENDING: Secret = { content: "", digest: "pending" };

export function tunnelPart(options: TunnelPartOptions): HostPart {
  const { user, token, entryToken, accessToken } = options;
  const secret = (path: string, value: Secret | null): SecretFile => ({
    path,
    owner: user,
    ...(value ?? PENDING),
  });
  const services = [
    ...(token === undefined ? [] : [connector("cloudflared", TUNNEL_TOKEN, token, options)]),
    ...(entryToken === undefined ? [] : [connector("entry", ENTRY_TOKEN, entryToken, options)]),
  ];
  return {
    tools: services.length > 0 ? [cloudflaredTool(options)] : [],
    files: [],
    services,
    secrets: [
      ...(token === undefined ? [] : [secret(TUNNEL_TOKEN, token)]),
      ...(entryToken === undefined ? [] : [secret(ENTRY_TOKEN, entryToken)]),
      ...(accessToken === undefined ? [] : [secret(ACCESS_TOKEN, accessToken)]),
    ],
    pythonWanted: {},
    environment: {},
  };
}

function connector(
  name: keyof typeof METRICS,
  tokenFile: string,
  token: Secret | null,
  options: TunnelPartOptions,
): SupportService {
  const metrics = `127.0.0.1:${METRICS[name]}`;
  const protocol = options.protocol === "auto" && options.container ? "http2" : options.protocol;
  return {
    name,
    argv: [
      toolPath("cloudflared"),
      "tunnel",
      "--no-autoupdate",
      // An empty path disables the config file. Otherwise cloudflared would read that of another installation on the
      // host.
      "--config=",
      "--metrics",
      metrics,
      ...TIMING,
      "run",
      // cloudflared's own default is QUIC, then http2 if that is blocked.
      ...(protocol === "auto" ? [] : ["--protocol", protocol]),
      "--token-file",
      tokenFile,
    ],
    environment: {},
    user: options.user,
    tools: ["cloudflared"],
    files: [],
    secrets: { [tokenFile]: (token ?? PENDING).digest },
    ready: { url: `http://${metrics}/ready` },
    readySeconds: READY_SECONDS,
    stopSeconds: STOP_SECONDS,
    // The controller connects over SSH, never through a tunnel.
    cutsOff: false,
  };
}

function cloudflaredTool({ version, sha256, mirror }: TunnelPartOptions): Tool {
  const source = (machine: string, digest: string): ToolSource => ({
    url: downloadUrl("cloudflared", version, machine, mirror),
    sha256: digest,
    member: null,
  });
  const { x86_64, aarch64 } = sha256;
  return {
    name: "cloudflared",
    version,
    sources: {
      ...(x86_64 === undefined ? {} : { x86_64: source("amd64", x86_64) }),
      ...(aarch64 === undefined ? {} : { aarch64: source("arm64", aarch64) }),
    },
  };
}
