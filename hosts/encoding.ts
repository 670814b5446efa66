/** Decodes a file's bytes to text. */

import { MAX_BYTES } from "./limits";

/**
 * Decodes UTF-8 without replacing invalid bytes.
 * @param keepsMark true to keep a byte order mark, for a file that is written back or copied
 * @throws Error for another encoding
 */
export function decodeText(bytes: Buffer, keepsMark = false): string {
  try {
    // A longer file is refused for its size, and may have been cut in the middle of a character.
    const stream = bytes.length > MAX_BYTES;
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: keepsMark }).decode(bytes, {
      stream,
    });
  } catch {
    throw new Error("is not UTF-8 text; save it as UTF-8");
  }
}

/** Decodes an inventory, which commands edit and hosts get a copy of. */
export const decodeInventory = (bytes: Buffer): string => decodeText(bytes, true);
