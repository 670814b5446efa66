/** SSH servers in this process, on separate loopback addresses: working ones, and ones that stall at a given stage. */

import { once } from "node:events";
import {
  createServer,
  type AddressInfo,
  type Server as NetServer,
  type Socket,
  connect,
} from "node:net";
import { type AuthContext, Server, type ServerChannel, utils } from "ssh2";
import { type Connection } from "../../../hosts/plan/types";
import { makeKeyPair } from "../../../lab/fleet/keys";

export interface Keys {
  readonly private: string;
  readonly public: string;
}

export function makeKeys(type: "ed25519" | "ecdsa" | "rsa" = "ed25519"): Keys {
  if (type === "ed25519") return makeKeyPair();
  return type === "rsa"
    ? utils.generateKeyPairSync("rsa", { bits: 2048 })
    : utils.generateKeyPairSync("ecdsa", { bits: 256 });
}

/** Stage at which a server stops responding; it keeps the connection open. */
export type Stall = "auth" | "session" | "exec";

export interface ServerOptions {
  readonly address: string;
  readonly hostKeys: readonly Keys[];
  readonly operator: Keys;
  readonly stall?: Stall;
  /** Runs a command; the default prints nothing and exits with 0. */
  readonly run?: (channel: ServerChannel, command: string) => void;
  /** Whether to refuse this session, as sshd does under `MaxSessions 1` until the previous one is cleaned up. */
  readonly refuse?: () => boolean;
  /** Banner shown before the login. */
  readonly banner?: string;
  /** The name of the server's software. */
  readonly ident?: string;
  readonly forwards?: boolean;
  /** Requested address → `address:port` of this machine that replaces it. */
  readonly standIns?: Readonly<Record<string, string>>;
  readonly user?: string;
}

export interface TestServer {
  readonly port: number;
  /** One entry for each authentication request, in order. */
  readonly attempts: string[];
  readonly commands: string[];
  /** Number of open connections, and the highest number so far. */
  readonly open: () => number;
  readonly most: () => number;
  readonly close: () => Promise<void>;
}

function attemptOf(context: AuthContext): string {
  const signed = context.method === "publickey" && context.signature !== undefined;
  return `${context.method}${signed ? " signed" : ""} ${context.username}`;
}

export async function startServer(options: ServerOptions): Promise<TestServer> {
  const attempts: string[] = [];
  const commands: string[] = [];
  const sockets = new Set<Socket>();
  let most = 0;
  const allowed = utils.parseKey(options.operator.public);
  if (allowed instanceof Error) throw allowed;
  const server = new Server(
    {
      hostKeys: options.hostKeys.map((keys) => keys.private),
      banner: options.banner,
      ident: options.ident,
    },
    (client) => {
      client.on("error", () => undefined);
      client.on("authentication", (context) => {
        attempts.push(attemptOf(context));
        if (options.stall === "auth") return;
        const isAllowed =
          context.method === "publickey" &&
          context.username === (options.user ?? "root") &&
          context.key.data.equals(allowed.getPublicSSH()) &&
          (context.signature === undefined ||
            allowed.verify(context.blob as Buffer, context.signature, context.hashAlgo) === true);
        if (isAllowed) context.accept();
        else context.reject(["publickey", "keyboard-interactive"]);
      });
      client.on("tcpip", (accept, reject, { destIP, destPort }) => {
        if (!options.forwards) return reject();
        const asked = `${destIP}:${destPort}`;
        const [address = "", port] = (options.standIns?.[asked] ?? asked).split(/:(?=\d+$)/);
        const outward = connect(Number(port), address);
        outward.once("error", () => reject());
        outward.once("connect", () => {
          const channel = accept();
          // Like OpenSSH, it passes the end of one direction on, and keeps the channel open.
          outward.once("end", () => channel.write("", () => channel.eof()));
          outward.pipe(channel, { end: false }).pipe(outward);
          const end = () => outward.destroy();
          channel.on("error", end).on("close", end);
        });
      });
      client.on("session", (accept, reject) => {
        if (options.stall === "session") return;
        if (options.refuse?.()) return reject();
        accept().on("exec", (acceptExec, _reject, { command }) => {
          commands.push(command);
          if (options.stall === "exec") return;
          const channel = acceptExec();
          channel.on("error", () => undefined);
          if (options.run) options.run(channel, command);
          else finish(channel, "", 0);
        });
      });
    },
  );
  const inner = (server as unknown as { _srv: NetServer })._srv;
  inner.on("connection", (socket: Socket) => {
    sockets.add(socket);
    most = Math.max(most, sockets.size);
    socket.on("error", () => undefined);
    socket.once("close", () => sockets.delete(socket));
  });
  await once(server.listen(0, options.address), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    attempts,
    commands,
    open: () => sockets.size,
    most: () => most,
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Reads all of stdin, then responds and exits. */
export function answer(output: string | ((stdin: string) => string), code = 0, stderr = "") {
  return (channel: ServerChannel): void => {
    let stdin = "";
    channel.on("data", (chunk: Buffer) => (stdin += chunk.toString()));
    channel.on("end", () => {
      if (stderr) channel.stderr.write(stderr);
      finish(channel, typeof output === "string" ? output : output(stdin), code);
    });
  };
}

function finish(channel: ServerChannel, output: string, code: number): void {
  channel.write(output);
  channel.exit(code);
  channel.end();
}

export interface RawServer {
  readonly port: number;
  readonly open: () => number;
  readonly accepted: () => number;
  readonly close: () => Promise<void>;
}

/** A TCP server that calls a function for each connection. */
export async function startRaw(
  address: string,
  onConnection: (socket: Socket) => void,
): Promise<RawServer> {
  const sockets = new Set<Socket>();
  let accepted = 0;
  const server = createServer((socket) => {
    sockets.add(socket);
    accepted += 1;
    socket.on("error", () => undefined);
    socket.once("close", () => sockets.delete(socket));
    // Keeps reading; otherwise the end of the connection would not be detected.
    socket.resume();
    onConnection(socket);
  });
  await once(server.listen(0, address), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    open: () => sockets.size,
    accepted: () => accepted,
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Forwards the first `bytes` bytes from a server, and then stalls. */
export function chokedAfter(bytes: number, address: string, port: number) {
  return (socket: Socket): void => {
    const upstream = connect(port, address);
    upstream.on("error", () => undefined);
    socket.pipe(upstream);
    let passed = 0;
    upstream.on("data", (chunk: Buffer) => {
      const part = chunk.subarray(0, Math.max(0, bytes - passed));
      passed += part.length;
      if (part.length > 0) socket.write(part);
    });
    socket.once("close", () => upstream.destroy());
  };
}

export function connectionTo(
  address: string,
  port: number,
  hostKey: string | null,
  keyPath: string | null,
): Connection {
  return { host: address, port, user: "root", keyPath, hostKey, jump: null };
}

/** Key type and data, without the comment. */
export function pinOf(keys: Keys): string {
  return keys.public.split(" ").slice(0, 2).join(" ");
}
