/** A network namespace for the real cloudflared, which would otherwise look up and dial Cloudflare's own servers. */

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";

const UNSHARE = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];

export const whyNoCloudflared = (): string | null =>
  spawnSync("unshare", [...UNSHARE, "true"]).status === 0
    ? null
    : "needs root and iproute2 for a network namespace";

export class ClosedNetwork {
  private readonly bridge = spawn(
    "unshare",
    [...UNSHARE, process.execPath, join(__dirname, "portBridge.js")],
    {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    },
  );
  private readonly servers = new Map<number, Server>();
  private opening: Promise<unknown> = Promise.resolve();

  constructor(private readonly folder: string) {}

  /** Makes these ports of the machine's loopback reachable, and returns the words that run a command in the namespace. */
  async enter(ports: readonly [number, ...number[]]): Promise<string[]> {
    for (const port of ports.filter((one) => !this.servers.has(one))) {
      const path = join(this.folder, `${port}.sock`);
      const target = { host: "127.0.0.1", port, allowHalfOpen: true, noDelay: true };
      const server = createServer({ allowHalfOpen: true }, (socket) =>
        pipeline(socket, connect(target), socket, () => undefined),
      );
      this.servers.set(port, server.listen(path));
      this.opening = this.opening.then(() => {
        this.bridge.send({ port, path });
        return once(this.bridge, "message");
      });
    }
    await this.opening;
    return ["nsenter", `--net=/proc/${this.bridge.pid}/ns/net`];
  }

  close(): void {
    this.bridge.kill();
    for (const server of this.servers.values()) server.close();
  }
}
