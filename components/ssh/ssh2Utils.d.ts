/** The functions of ssh2 that userAuth.ts needs, and that its published types leave out. */
declare module "ssh2/lib/protocol/utils.js" {
  /** Converts a signature from OpenSSL's format to SSH's, unless it has that already. */
  export function convertSignature(signature: Buffer, keyType: string): Buffer;
  export function sendPacket(protocol: object, packet: Buffer): void;
}
