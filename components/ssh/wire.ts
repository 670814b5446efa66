/** SSH's binary encoding (RFC 4251, section 5). Pure. */

/** Encodes each value after its length. */
export function encodeStrings(...values: readonly (Buffer | string)[]): Buffer {
  return Buffer.concat(
    values.flatMap((value) => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(Buffer.byteLength(value));
      return [length, Buffer.from(value)];
    }),
  );
}

/** Reads one field after another. Every method throws a RangeError if the bytes end too early. */
export class WireReader {
  #rest: Buffer;

  constructor(bytes: Buffer) {
    this.#rest = bytes;
  }

  get rest(): Buffer {
    return this.#rest;
  }

  bytes(length: number): Buffer {
    if (length > this.#rest.length) throw new RangeError("the data is cut off");
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return taken;
  }

  uint32(): number {
    return this.bytes(4).readUInt32BE();
  }

  /** Reads a 64-bit number, which is rounded above 2^53. */
  uint64(): number {
    return Number(this.bytes(8).readBigUInt64BE());
  }

  string(): Buffer {
    return this.bytes(this.uint32());
  }
}

/** Returns the key of a line such as `ssh-ed25519 AAAA… comment`. */
export function keyOfLine(line: string): Buffer {
  return Buffer.from(line.trim().split(/\s+/)[1] ?? "", "base64");
}

/** Returns whether a public key or a certificate belongs to a FIDO token. The names of their types begin with `sk-`. */
export function isFido(key: Buffer): boolean {
  return key.toString("latin1", 4, 7) === "sk-";
}
