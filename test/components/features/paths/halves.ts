/** Bodies of every framing that stop halfway, so that a test can cut them or let them finish. */

import type * as http from "node:http";
import * as net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../../eventually";
import { ask, type Forwarder, type Link } from "./forwarders";

/** A cut that nobody reports is noticed after this time. */
export const CUT_SETTINGS = { stallSeconds: 8 };

const FIRST = "first-half";
const SECOND = "other-half";
const chunk = (text: string) => `${text.length.toString(16)}\r\n${text}\r\n`;
/** The end of the head with the first half, and the rest. */
const FRAMINGS: Readonly<Record<string, readonly [string, string]>> = {
  length: [`Content-Length: ${FIRST.length + SECOND.length}\r\n\r\n${FIRST}`, SECOND],
  chunked: [`Transfer-Encoding: chunked\r\n\r\n${chunk(FIRST)}`, chunk(SECOND) + chunk("")],
  close: [`\r\n${FIRST}`, SECOND],
};

export interface CutPath {
  readonly near: Forwarder;
  readonly far: Forwarder;
  readonly to: { readonly host: string; readonly port: number };
  /** The middle of the path. */
  readonly wire: Link;
  /** Stands before each request's path. @default nothing */
  readonly prefix?: string;
  /** Framings of request bodies that the path carries. @default both */
  readonly uploads?: readonly string[];
}

/** One end of a connection. */
class End {
  text = "";
  ending: "open" | "closed" | "reset" = "open";

  constructor(
    readonly name: string,
    readonly socket: net.Socket,
  ) {
    socket.on("error", () => (this.ending = "reset"));
    socket.on("close", () => this.ending === "open" && (this.ending = "closed"));
  }
}

export class Halves {
  /** The daemon's ends of downloads and of uploads. */
  private senders: End[] = [];
  private receivers: End[] = [];

  /** For the daemon behind the far forwarder. */
  readonly handle = (request: http.IncomingMessage): boolean => {
    const [, framing] = /^\/files\/half\/(\w+)$/.exec(request.url ?? "") ?? [];
    if (framing === undefined) return false;
    const end = new End(framing, request.socket);
    if (request.method === "GET") {
      request.socket.write(`HTTP/1.1 200 OK\r\nConnection: close\r\n${FRAMINGS[framing]?.[0]}`);
      this.senders.push(end);
    } else {
      request.on("data", (part: Buffer) => (end.text += part.toString()));
      request.on("end", () => (end.text += " and the end"));
      this.receivers.push(end);
    }
    return true;
  };

  /** Whole bodies arrive whole; each cut reaches every receiver as a reset, before a body's end. */
  async expectEveryCutNoticed(path: CutPath): Promise<void> {
    await this.expectWhole(path);
    const cuts: Record<string, (uploaders: End[]) => Promise<unknown> | void> = {
      sender: (uploaders) => {
        for (const { socket } of [...this.senders, ...uploaders]) socket.resetAndDestroy();
      },
      middle: () => path.wire.set("refuse").then(() => path.wire.set("open")),
      far: () => path.far.kill("SIGKILL").then(() => path.far.start()),
      near: () => path.near.kill("SIGKILL").then(() => path.near.start()),
    };
    for (const [where, cut] of Object.entries(cuts)) {
      const { downloads, uploaders } = await this.begin(
        path,
        path.uploads ?? ["length", "chunked"],
      );
      const ends = [...downloads, ...this.receivers];
      await cut(uploaders);
      await eventually(async () => ends.every(({ ending }) => ending !== "open") || undefined);
      const seen = ends.map(({ name, ending, text }) => [
        where,
        name,
        ending,
        text.trim().slice(-10),
      ]);
      expect(seen).toEqual(ends.map(({ name }) => [where, name, "reset", FIRST]));
      for (const { socket } of [...this.senders, ...uploaders]) socket.destroy();
    }
  }

  private async expectWhole(path: CutPath): Promise<void> {
    const { downloads } = await this.begin(path, []);
    for (const { name, socket } of this.senders) socket.end(FRAMINGS[name]?.[1] ?? "");
    await eventually(async () => downloads.every(({ ending }) => ending !== "open") || undefined);
    for (const { name, ending, text } of downloads) {
      const body = text.slice(text.indexOf("\r\n\r\n") + 4);
      const isChunked = name.endsWith("1.1") && !name.startsWith("length");
      const expected = isChunked ? chunk(FIRST) + chunk(SECOND) + chunk("") : FIRST + SECOND;
      expect([name, ending, body]).toEqual([name, "closed", expected]);
      expect(/^transfer-encoding: chunked/im.test(text)).toBe(isChunked);
    }
  }

  /** Starts the bodies, and waits until the first half of each has arrived. */
  private async begin({ to, prefix = "" }: CutPath, uploads: readonly string[]) {
    const request = { path: `${prefix}/health` };
    await eventually(
      async () => (await ask(to.host, to.port, request)).status === 200 || undefined,
    );
    // A relay's HTTP API passes on only ten requests a second.
    if (prefix) await sleep(1000);
    [this.senders, this.receivers] = [[], []];
    const send = (name: string, text: string) => {
      const end = new End(name, net.connect(to.port, to.host));
      end.socket.on("data", (part: Buffer) => (end.text += part.toString()));
      end.socket.write(text);
      return end;
    };
    const head = (method: string, framing: string, version: string) =>
      `${method} ${prefix}/files/half/${framing} HTTP/${version}\r\nHost: x\r\nConnection: close\r\n`;
    const downloads = Object.keys(FRAMINGS).flatMap((framing) =>
      ["1.1", "1.0"].map((version) =>
        send(`${framing} ${version}`, `${head("GET", framing, version)}\r\n`),
      ),
    );
    const uploaders = uploads.map((framing) =>
      send(framing, `${head("POST", framing, "1.1")}${FRAMINGS[framing]?.[0]}`),
    );
    await eventually(async () => {
      const ends = [...downloads, ...this.receivers];
      const begun = ends.filter(({ text }) => text.includes(FIRST));
      if (begun.length === downloads.length + uploads.length) return true;
      throw new Error(
        [...ends, ...uploaders].map(({ name, text }) => `${name}: ${text}`).join("\n"),
      );
    });
    return { downloads, uploaders };
  }
}
