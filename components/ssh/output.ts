/** A command's output so far, limited in size. Errors quote it if it is not usable. */

import { clipMiddle } from "../shared/columns";
import { clean } from "../shared/untrusted";
import { ERROR_BYTES, OUTPUT_BYTES } from "./limits";

/** Longest quote of a host's output. */
const MAX_QUOTE_LENGTH = 200;

export class Output {
  readonly #stdout: Buffer[] = [];
  #stdoutBytes = 0;
  #stderr = Buffer.alloc(0);
  #heard = 0;

  /** Grows with every byte, and once when the command has started. */
  get heard(): number {
    return this.#heard;
  }

  get stdout(): string {
    return Buffer.concat(this.#stdout).toString("utf8");
  }

  /** Returns the last 4 KiB of standard error. */
  get stderr(): string {
    return this.#stderr.toString("utf8");
  }

  get isTooLong(): boolean {
    return this.#stdoutBytes > OUTPUT_BYTES;
  }

  started(): void {
    this.#heard += 1;
  }

  takeStdout(chunk: Buffer): void {
    this.#heard += chunk.length;
    this.#stdoutBytes += chunk.length;
    if (!this.isTooLong) this.#stdout.push(chunk);
  }

  takeStderr(chunk: Buffer): void {
    this.#heard += chunk.length;
    this.#stderr = Buffer.concat([this.#stderr, chunk]).subarray(-ERROR_BYTES);
  }

  /** Returns `; it said: …`, without a partial answer of our script; empty if there is no other output. */
  get itSaid(): string {
    return saying(`${this.stderr}\n${this.stdout.split(/\{\s*"at"/)[0] ?? ""}`);
  }
}

const CAUSE =
  /\w*(Error|Exception)(: |$)|\b(ERROR|FATAL|[Ee]rror|[Ff]atal)\b|denied|not (found|permitted|allowed|available)|[Nn]o (such file|space left)|[Cc]annot |expired|quota exceeded|Read-only file|temporarily unavailable|Killed|Segmentation fault|Illegal instruction|Bus error/;
/** Matches lines that login scripts print on hosts that work. */
const HARMLESS = /warning:|setlocale|\.(bashrc|profile|zshenv|zshrc|bash_logout)\b|resolve host/i;

/** Returns the last line of a host's output that names an error; undefined if none does. */
export function errorLine(text: string): string | undefined {
  const lines = clean(text).split("\n");
  const errors = lines.filter((line) => CAUSE.test(line) && !HARMLESS.test(line));
  const last = errors.at(-1);
  return last && clipMiddle(last.trim(), MAX_QUOTE_LENGTH);
}

/**
 * Returns a host's output in one line, to append to an error. Of a long output, only the line with the error is kept.
 */
export function saying(text: string): string {
  const all = clean(text).replace(/\s+/g, " ").trim();
  const words = all.length > MAX_QUOTE_LENGTH ? (errorLine(text) ?? all) : all;
  const shown = clipMiddle(words, MAX_QUOTE_LENGTH);
  return shown === "" ? "" : `; it said: ${shown}`;
}
