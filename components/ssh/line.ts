import { type Duplex } from "node:stream";
import { type Client } from "ssh2";

interface Part {
  readonly close: () => void;
  client?: Client;
}

/** Streams and clients of one host, which are closed together. */
export class Line {
  readonly #parts: Part[] = [];

  open(stream: Duplex): void {
    this.onHangUp(() => stream.destroy());
  }

  /** Adds something else that has to be released with the connection. */
  onHangUp(close: () => void): void {
    this.#parts.push({ close });
  }

  /** Records the client that uses the stream that was opened last. */
  loggedIn(client: Client): void {
    const last = this.#parts.at(-1);
    if (last) last.client = client;
  }

  /** Moves everything to a new line, which stays open when this one is hung up. */
  handOver(): Line {
    const other = new Line();
    other.#parts.push(...this.#parts.splice(0));
    return other;
  }

  /** Ends the SSH session if there is one, and closes everything. */
  hangUp(): void {
    for (const { close, client } of this.#parts.splice(0).reverse()) {
      client?.end();
      close();
    }
  }
}
