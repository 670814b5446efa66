/** A server's public key: its type, and its bytes in the handshake. */
export interface HostKey {
  readonly type: string;
  readonly bytes: Buffer;
}

/**
 * Reads a key in authorized_keys format: `[options] type base64 [comment]`.
 * @throws Error when there is none in the text
 */
export function parseHostKey(text: string): HostKey {
  for (const [, type = "", base64 = ""] of text.matchAll(
    /(?:^|\s)([\w@.-]+)[ \t]+(AAAA[\w+/]+=*)/g,
  )) {
    const bytes = Buffer.from(base64, "base64");
    // The bytes start with the type, which detects a truncated or mixed-up key.
    if (bytes.length >= 4 && bytes.toString("latin1", 4, 4 + bytes.readUInt32BE(0)) === type) {
      return { type, bytes };
    }
  }
  throw new Error("failed to parse host key: ssh: no key found");
}
