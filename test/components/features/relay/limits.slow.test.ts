import * as net from "node:net";
import { cleanUp } from "../paths/forwarders";
import { type Kind } from "./brokerServers";
import { isAt, type Member, PATIENT, relayed, type RelayedOptions } from "./relayed";
import { stackBroker, stackServer } from "./stackServers";

// A single node's load on a relay must not affect other nodes or the relay's memory.

jest.setTimeout(300_000);
const NODES = ["a", "b", "c"];
/** More than all buffers and credit on the path can hold. */
const LARGE = 96 << 20;
/** Limit in MiB for a relay's memory above its idle use: twice the data buffered for all slow readers. */
const MOST_MORE = 128;
/** Limit in milliseconds; a request blocked by a slow reader would wait until that reader times out. */
const MOST_WAIT = 10_000;
const handle: RelayedOptions["handle"] = (request, response) => {
  if (request.url !== "/large") return false;
  const piece = Buffer.alloc(1 << 20);
  let left = LARGE / piece.length;
  const send = (): void => {
    while (left > 0) {
      left -= 1;
      if (!response.write(piece)) return;
    }
    response.end();
  };
  response.on("drain", send);
  send();
  return true;
};

describe.each<"own" | Kind>(["own", "nats", "redis", "rabbitmq"])(
  "over a relay of kind %s",
  (kind) => {
    let members: Record<string, Member>;
    const member = (name: string) => members[name] as Member;
    const sockets: net.Socket[] = [];
    /** The relay's memory, in MiB. */
    let memory: (which?: "VmRSS" | "VmHWM") => number;

    beforeAll(async () => {
      if (kind === "own") {
        members = await relayed({ nodes: NODES, handle, own: PATIENT });
        memory = (which) => member("r1").forwarder.memory(which);
      } else {
        const server = await stackServer(kind, "r1", NODES);
        members = await relayed({
          nodes: NODES,
          handle,
          own: PATIENT,
          brokers: { r1: stackBroker(kind, server) },
        });
        memory = server.memory;
      }
      for (const name of NODES) await isAt(member(name), "r1");
    });
    afterAll(async () => {
      for (const socket of sockets) socket.destroy();
      await cleanUp();
    });

    /** Requests a large response from b, and stops reading after the first bytes. */
    async function readNothing(): Promise<net.Socket> {
      const { host, port } = member("a").at("b");
      const socket = net.connect(port, host);
      sockets.push(socket);
      socket.write("GET /large HTTP/1.1\r\nHost: b\r\n\r\n");
      await new Promise((resolve) => socket.once("readable", resolve));
      return socket;
    }

    /** Duration in milliseconds of the slowest of several consecutive requests between two nodes. */
    async function slowest(from: string, to: string, count: number): Promise<number> {
      let most = 0;
      for (let index = 0; index < count; index += 1) {
        const began = Date.now();
        expect((await member(from).ask(to, { path: "/heartbeat" })).status).toBe(200);
        most = Math.max(most, Date.now() - began);
      }
      return most;
    }

    it("slow readers delay nobody else, and use little of the relay's memory", async () => {
      const before = memory();
      await Promise.all([...Array(8)].map(readNothing));
      // The same pair of nodes, and others, in both directions.
      for (const [from, to] of [
        ["a", "b"],
        ["b", "a"],
        ["c", "b"],
        ["a", "c"],
      ] as const)
        expect(await slowest(from, to, 20)).toBeLessThan(MOST_WAIT);
      expect(memory("VmHWM") - before).toBeLessThan(MOST_MORE);
    });

    it("a reader that resumes gets everything", async () => {
      const socket = await readNothing();
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      let size = 0;
      await new Promise<void>((resolve, reject) => {
        socket.on("error", reject);
        socket.on("close", () => reject(new Error(`ended after ${size} bytes`)));
        socket.on("data", (data) => {
          size += data.length;
          if (size >= LARGE) resolve();
        });
      });
      expect(size).toBeGreaterThanOrEqual(LARGE);
    });

    it("a flood from one node does not stop the others", async () => {
      const before = memory();
      let isOver = false;
      const flood = [...Array(64)].map(async () => {
        const seen = new Set<number>();
        while (!isOver) seen.add((await member("a").ask("b", { path: "/heartbeat" })).status);
        return seen;
      });
      const most = await slowest("c", "b", 30);
      isOver = true;
      const statuses = new Set((await Promise.all(flood)).flatMap((seen) => [...seen]));
      expect(most).toBeLessThan(MOST_WAIT);
      // Requests above a node's limit get status 503.
      expect([...statuses].filter((status) => status !== 200 && status !== 503)).toEqual([]);
      expect(memory("VmHWM") - before).toBeLessThan(MOST_MORE);
    });
  },
);
