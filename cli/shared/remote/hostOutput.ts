/** Cleans a host's output lines and prefixes them with its name, and prints them together at the end, or at once. */

import { fstatSync } from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { type Stream } from "../../../components/host/connector";
import { clean } from "../../../components/shared/untrusted";

/**
 * At most this many characters are held back until the command ends. More is printed at once, among other hosts' lines.
 */
const HELD = 1024 * 1024;

/** Returns whether stdout takes data for a file or another program, and is read by no terminal or CI runner. */
export function isDataOutput(): boolean {
  const isLog = ["GITHUB_ACTIONS", "GITLAB_CI", "TF_BUILD"].some((name) => process.env[name]);
  return !process.stdout.isTTY && (!isLog || fstatSync(process.stdout.fd).isFile());
}

/** Matches the ways in which a progress bar returns to the start of its line: CR, backspaces, or a cursor movement. */
const REDRAW = /(?:[\r\u0008]|\u001b\[[01]?G)+/;

/**
 * Drops the frames of a progress bar that a terminal would overwrite. The start of the line stays, because it may be the
 * journal's prefix or a message.
 */
function withLastFrame(line: string): string {
  const [start = "", ...frames] = line.split(REDRAW);
  const last = frames.reverse().find((frame) => clean(frame).trim() !== "");
  return last === undefined ? start : `${start}\r${last}`;
}

export class RemoteOutput {
  readonly #decoders = { stdout: new StringDecoder("utf8"), stderr: new StringDecoder("utf8") };
  /** Holds the incomplete last line of each stream. */
  readonly #open = { stdout: "", stderr: "" };
  #held: { readonly stream: Stream; readonly text: string }[] = [];
  #length = 0;

  /** Puts `label` before every line, and prints lines at once if `isLive` is set. */
  constructor(
    private readonly label: string,
    private readonly print: (stream: Stream, text: string) => void,
    private readonly isLive = false,
  ) {}

  add(stream: Stream, chunk: Buffer): void {
    const lines = (this.#open[stream] + this.#decoders[stream].write(chunk)).split("\n");
    this.#open[stream] = lines.pop() ?? "";
    if (this.#open[stream].length > HELD) this.#open[stream] = withLastFrame(this.#open[stream]);
    if (this.#open[stream].length > HELD) {
      lines.push(this.#open[stream]);
      this.#open[stream] = "";
    }
    this.hold(stream, lines);
    if (this.isLive || this.#length > HELD) this.flush();
  }

  /** Prints everything that is left, with a final line break. */
  end(): void {
    for (const stream of ["stdout", "stderr"] as const) {
      const rest = this.#open[stream] + this.#decoders[stream].end();
      this.#open[stream] = "";
      if (rest !== "") this.hold(stream, [rest]);
    }
    this.flush();
  }

  private hold(stream: Stream, lines: readonly string[]): void {
    if (lines.length === 0) return;
    const text = lines.map((line) => `${this.label}${clean(withLastFrame(line))}\n`).join("");
    this.#held.push({ stream, text });
    this.#length += text.length;
  }

  private flush(): void {
    for (const { stream, text } of this.#held) this.print(stream, text);
    this.#held = [];
    this.#length = 0;
  }
}
