/** The lab's Cloudflare on loopback, and its clients, for tests on a single machine. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type RequestListener, type Server } from "node:http";
import { Agent, request as httpsRequest, type RequestOptions } from "node:https";
import { type AddressInfo, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fullName } from "../../../lab/cloudflare/account/records";
import { certificateFiles, makeCertificates } from "../../../lab/cloudflare/certificates";
import { LAB_ACCOUNT_ID, LAB_ZONE, LAB_ZONE_ID } from "../../../lab/cloudflare/names";
import { type StandIn, startStandIn } from "../../../lab/cloudflare/standIn";
import { cloudflaredProgram, fillCloudflaredCache } from "../../../lab/fleet/cloudflaredCache";
import { silent } from "../../../lab/fleet/progress";
import { run } from "../../../lab/fleet/run";
import { until } from "../../../lab/fleet/until";
import { ClosedNetwork } from "./closedNetwork";

/** The time limit for a hook that may have to build cloudflared. */
export const BUILD_MS = 900_000;
export const API_TOKEN = "lab-token-0123456789-0123456789-0123456789";
export const ACCOUNT = `/accounts/${LAB_ACCOUNT_ID}`;
export const RECORDS = `/zones/${LAB_ZONE_ID}/dns_records`;

export interface Reply {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: string;
}

type Json = Record<string, unknown>;

export interface ApiReply {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Json & { result: Json; errors: { code: number; message: string }[] };
}

/** A stand-in with its own certificates, connectors and origins; `close` stops all of them. */
export class Loopback {
  private readonly ends: (() => Promise<void> | void)[] = [];
  private readonly agent: Agent;
  private readonly originPorts = new Set<number>();
  private network: ClosedNetwork | undefined;

  private constructor(
    readonly folder: string,
    readonly stand: StandIn,
  ) {
    const ca = readFileSync(certificateFiles(folder).ca.cert);
    this.agent = new Agent({ ca, keepAlive: true });
  }

  static async start(zone = LAB_ZONE): Promise<Loopback> {
    const folder = mkdtempSync(join(tmpdir(), "cloudflare-"));
    await makeCertificates(folder, zone);
    const ports = { api: 0, connectors: 0, dns: 0, edge: 0 };
    const stand = await startStandIn({
      address: "127.0.0.1",
      folder,
      apiToken: API_TOKEN,
      ports,
      registrar: cloudflaredProgram("registrar"),
    });
    Object.assign(stand.account.zones[0] ?? {}, { name: zone });
    return new Loopback(folder, stand);
  }

  /** Builds cloudflared first if it is missing, so that no test has to wait for that. */
  static async withCloudflared(zone?: string): Promise<Loopback> {
    await fillCloudflaredCache(silent);
    return Loopback.start(zone);
  }

  async close(): Promise<void> {
    for (const end of this.ends.reverse()) await end();
    this.network?.close();
    this.agent.destroy();
    await this.stand.close();
    rmSync(this.folder, { recursive: true });
  }

  get apiUrl(): string {
    return `http://127.0.0.1:${this.stand.ports.api}/client/v4`;
  }

  /** Calls the Cloudflare API. */
  async api(method: string, path: string, body?: unknown, token = API_TOKEN): Promise<ApiReply> {
    const response = await fetch(this.apiUrl + path, {
      method,
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: body === undefined ? undefined : JSON.stringify(body),
    });
    const parsed = (await response.json()) as ApiReply["body"];
    return { status: response.status, headers: response.headers, body: parsed };
  }

  /** Calls the stand-in's control API. */
  async admin(method: string, path: string, body?: unknown): Promise<Json> {
    const url = `http://127.0.0.1:${this.stand.ports.api}/lab${path}`;
    const init = { method, body: body === undefined ? undefined : JSON.stringify(body) };
    return (await (await fetch(url, init)).json()) as Json;
  }

  /** Creates a tunnel and a DNS name that forwards all requests to a port; returns the token. */
  async tunnel(
    host: string,
    port: number,
    more: Json = {},
  ): Promise<{ id: string; token: string }> {
    // Port 1 stands for an origin that is down.
    if (port !== 1) this.originPorts.add(port);
    const made = await this.api("POST", `${ACCOUNT}/cfd_tunnel`, {
      name: host,
      config_src: "cloudflare",
    });
    const id = String(made.body.result["id"]);
    const hostname = fullName(host, this.stand.account.zones[0] ?? { name: LAB_ZONE });
    const ingress = [
      { hostname, service: `http://127.0.0.1:${port}`, ...more },
      { service: "http_status:404" },
    ];
    await this.api("PUT", `${ACCOUNT}/cfd_tunnel/${id}/configurations`, { config: { ingress } });
    const record = { type: "CNAME", content: `${id}.cfargotunnel.com`, proxied: true, ttl: 1 };
    await this.api("POST", RECORDS, { name: hostname, ...record });
    const token = await this.api("GET", `${ACCOUNT}/cfd_tunnel/${id}/token`);
    return { id, token: String(token.body.result) };
  }

  /** Starts an HTTP server behind a connector; returns its port. */
  async origin(listener: RequestListener): Promise<{ port: number; server: Server }> {
    const server = createServer(listener);
    const sockets = new Set<Socket>();
    server.on("connection", (socket: Socket) => sockets.add(socket));
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    this.ends.push(() => {
      sockets.forEach((socket) => socket.destroy());
      server.close();
    });
    return { port: (server.address() as AddressInfo).port, server };
  }

  /** Starts a connector; `close` stops it. */
  connector(token: string, ...options: string[]): Promise<RunningConnector> {
    const flags = [
      "--no-autoupdate",
      "--config=",
      "--retries=1",
      "--grace-period=2s",
      "--metrics=127.0.0.1:0",
    ];
    return this.cloudflared([...flags, "run", "--protocol=http2", ...options], {
      TUNNEL_TOKEN: token,
    });
  }

  /** Starts `cloudflared tunnel` with these words, where it reaches only this edge and the tunnels' origins. */
  async cloudflared(words: readonly string[], variables: object = {}): Promise<RunningConnector> {
    await fillCloudflaredCache(silent);
    const { connectors: port } = this.stand.ports;
    this.network ??= new ClosedNetwork(this.folder);
    const enter = await this.network.enter([port, ...this.originPorts]);
    const edges = Array<string>(8).fill(`--edge=127.0.0.1:${port}`);
    const [program = "", ...args] = [
      ...enter,
      cloudflaredProgram("cloudflared"),
      "tunnel",
      ...edges,
      ...words,
    ];
    const env = {
      PATH: process.env["PATH"],
      HOME: this.folder,
      SSL_CERT_FILE: certificateFiles(this.folder).ca.cert,
      ...variables,
    };
    const connector = new RunningConnector(spawn(program, args, { env }), enter);
    this.ends.push(() => connector.kill());
    return connector;
  }

  /** Sends a request to the edge for a host name of the zone. */
  get(host: string, path = "/", options: RequestOptions = {}, body?: Buffer): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const request = this.open(host, path, options, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("error", reject);
        response.on("end", () =>
          resolve({
            status: response.statusCode ?? 0,
            headers: response.headers,
            body: Buffer.concat(chunks).toString(),
          }),
        );
      });
      request.on("error", reject).end(body);
    });
  }

  /** Starts a request to the edge. */
  open(
    host: string,
    path: string,
    options: RequestOptions,
    onResponse: (response: IncomingMessage) => void,
  ): ReturnType<typeof httpsRequest> {
    const servername = host.includes(".") ? host : `${host}.${LAB_ZONE}`;
    return httpsRequest(
      {
        host: "127.0.0.1",
        port: this.stand.ports.edge,
        servername,
        path,
        agent: this.agent,
        ...options,
        headers: { host: servername, ...(options.headers as object | undefined) },
      },
      onResponse,
    );
  }
}

export class RunningConnector {
  stderr = "";

  constructor(
    readonly process: ChildProcess,
    private readonly enter: readonly string[],
  ) {
    process.stderr?.on("data", (chunk: Buffer) => (this.stderr += chunk.toString()));
  }

  /** Waits for a text in its output. @throws Error with the output */
  async said(text: RegExp | string, milliseconds = 60_000): Promise<void> {
    const isThere = (): boolean => this.stderr.search(text) >= 0;
    if (await until(isThere, milliseconds)) return;
    throw new Error(`the connector did not say ${String(text)}:\n${this.stderr}`);
  }

  async ready(): Promise<void> {
    await this.said(/Registered tunnel connection/);
    await this.said(/Updated to new configuration/);
  }

  /** Response of its metrics endpoint. */
  async metrics(path: string): Promise<{ status: number; body: string }> {
    await this.said(/Starting metrics server/);
    const address = /Starting metrics server on (\S+)\/metrics/.exec(this.stderr)?.[1];
    const curl = ["curl", "-s", "--noproxy", "*", "-w", "%{http_code}", `http://${address}${path}`];
    const { stdout } = await run([...this.enter, ...curl]);
    return { status: Number(stdout.slice(-3)), body: stdout.slice(0, -3) };
  }

  /** Sends a signal, and resolves with the exit code (null: killed by the signal) after the process has exited. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    if (this.process.exitCode !== null || this.process.signalCode !== null) {
      return this.process.exitCode;
    }
    const ended = once(this.process, "exit");
    this.process.kill(signal);
    const [code] = (await ended) as [number | null];
    return code;
  }

  async kill(): Promise<void> {
    await this.stop("SIGKILL");
  }
}
