/** Decodes a file's bytes to text. */

import { isUtf8 } from "node:buffer";
import { quote } from "./finding";
import { MAX_BYTES } from "./limits";

/**
 * Decodes an inventory. Every host gets a copy, and the daemon only reads UTF-8, so invalid bytes are not replaced.
 * @throws Error that describes the encoding
 */
export function decodeInventory(bytes: Buffer): string {
  if (detectUtf16(bytes) !== undefined) throw new Error("is UTF-16; save it as UTF-8");
  // Longer files are refused for their size, and may be cut in the middle of a character.
  if (bytes.length <= MAX_BYTES && !isUtf8(bytes))
    throw new Error(`is not UTF-8 text${describeInvalidLine(bytes)}`);
  return bytes.toString("utf8");
}

/**
 * Decodes another tool's file, which is never copied to hosts. UTF-16 is accepted, because PowerShell's `>` writes it.
 * @throws Error if the bytes are neither UTF-8 nor UTF-16
 */
export function decodeForeignText(bytes: Buffer): string {
  const encoding = detectUtf16(bytes);
  return encoding === undefined ? decodeInventory(bytes) : new TextDecoder(encoding).decode(bytes);
}

/** Detects UTF-16 by the byte order mark, or because every second byte is zero, as in ASCII text. */
function detectUtf16(bytes: Buffer): "utf-16le" | "utf-16be" | undefined {
  const first = bytes.toString("latin1", 0, 8);
  if (/^\xff\xfe|^(?:[^\0]\0){4}/.test(first)) return "utf-16le";
  return /^\xfe\xff|^(?:\0[^\0]){4}/.test(first) ? "utf-16be" : undefined;
}

/** Returns the end of an error message, which quotes the first line that is not UTF-8, decoded as Windows-1252. */
function describeInvalidLine(bytes: Buffer): string {
  let start = 0;
  for (let line = 1; start < bytes.length; line += 1) {
    const next = bytes.indexOf("\n", start);
    const end = next < 0 ? bytes.length : next;
    const content = bytes.subarray(start, end);
    if (!isUtf8(content)) {
      const shown = quote(new TextDecoder("windows-1252").decode(content).trim());
      return `: see line ${line}, probably ${shown}; save it as UTF-8`;
    }
    start = end + 1;
  }
  return "; save it as UTF-8";
}
