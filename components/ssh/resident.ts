/**
 * Keeps a command running on its SSH channel, and sends it one request after the other. Each request looks like a
 * channel of its own, so it has the same limits as any command. payload/agent/resident.py is the other side.
 */

import { EventEmitter } from "node:events";
import { type Client, type ClientChannel } from "ssh2";

/** The exit code of a request that was certainly not run, because the command could not start or had ended. */
export const NOT_TAKEN = 75;

const BEGIN = "\0begin\n";
const END = /\0end (\d+)\n/;
/** Matches the first part of a mark whose rest has not arrived yet. */
const PARTIAL_MARK = /\0[a-z\d ]{0,8}$/;

/**
 * A gateway may hold the input back until it ends. So after this many milliseconds without any output, the input is
 * ended, and the command answers only its first request.
 */
const SILENCE_MS = 3000;

/** The part of a channel that a command uses. */
export interface CommandChannel extends Pick<EventEmitter, "on"> {
  readonly stderr: Pick<EventEmitter, "on">;
  end(stdin: string): void;
  destroy(): void;
}

type Opened = (error: Error | undefined, channel: CommandChannel) => void;

const residents = new WeakMap<Client, Resident>();

/** Opens a request to the connection's resident command, and starts that first if there is none. */
export function openRequest(client: Client, command: string, opened: Opened): void {
  const known = residents.get(client);
  if (known) return opened(undefined, known.begin());
  client.exec(command, (error, channel) => {
    if (error) return opened(error, channel);
    const resident = new Resident(client, channel);
    residents.set(client, resident);
    opened(undefined, resident.begin());
  });
}

/** Ends the connection's resident command, if it has one, which frees its session. */
export function endResident(client: Client): void {
  residents.get(client)?.end();
}

class Request extends EventEmitter implements CommandChannel {
  readonly stderr = new EventEmitter();
  hasBegun = false;

  constructor(
    readonly end: (line: string) => void,
    readonly destroy: () => void,
  ) {
    super();
  }
}

class Resident {
  private request: Request | undefined;
  private heldBack = "";

  constructor(
    private readonly client: Client,
    private readonly channel: ClientChannel,
  ) {
    const silence = setTimeout(() => this.end(), SILENCE_MS).unref();
    let code: number | null = null;
    channel.on("data", (chunk: Buffer) => {
      clearTimeout(silence);
      this.takeStdout(chunk);
    });
    channel.stderr.on("data", (chunk: Buffer) => {
      clearTimeout(silence);
      this.request?.stderr.emit("data", chunk);
    });
    channel.on("error", (error: Error) => this.request?.emit("error", error));
    channel.on("exit", (status: number | null) => (code = status));
    channel.on("close", () => {
      clearTimeout(silence);
      this.forget();
      // Without an exit code the connection may have been lost, and the mark with it.
      this.finish(code !== null && !this.request?.hasBegun ? NOT_TAKEN : code);
    });
  }

  begin(): CommandChannel {
    const request: Request = new Request(
      (line) => this.channel.write(line),
      () => {
        // The late output of an abandoned request must not be taken for that of the next one.
        if (this.request === request) this.end();
      },
    );
    this.request = request;
    return request;
  }

  end(): void {
    this.forget();
    this.channel.end();
  }

  private forget(): void {
    if (residents.get(this.client) === this) residents.delete(this.client);
  }

  private takeStdout(chunk: Buffer): void {
    const all = this.heldBack + chunk.toString("latin1");
    this.heldBack = PARTIAL_MARK.exec(all)?.[0] ?? "";
    const text = all.slice(0, all.length - this.heldBack.length);
    if (!this.request) return;
    this.request.hasBegun ||= text.includes(BEGIN);
    this.request.emit("data", Buffer.from(text.replace(BEGIN, "").replace(END, ""), "latin1"));
    const [, code] = END.exec(text) ?? [];
    if (code !== undefined) this.finish(Number(code));
  }

  private finish(code: number | null): void {
    const { request } = this;
    this.request = undefined;
    request?.emit("exit", code);
    request?.emit("close");
  }
}
