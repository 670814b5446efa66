/** Makes and writes the Huffman codes of RFC 1951. */

/** Packs numbers into bytes, beginning with the lowest bit. */
export class BitWriter {
  private readonly whole: number[] = [];
  private rest = 0;
  private restBits = 0;

  /** Writes the lowest `bits` bits of a value, at most 16. */
  write(value: number, bits: number): void {
    this.rest |= (value & ((1 << bits) - 1)) << this.restBits;
    for (this.restBits += bits; this.restBits >= 8; this.restBits -= 8) {
      this.whole.push(this.rest & 0xff);
      this.rest >>>= 8;
    }
  }

  bytes(): Uint8Array {
    return new Uint8Array(this.whole.concat(this.restBits > 0 ? [this.rest] : []));
  }
}

export interface HuffmanCode {
  /** The number of bits for each symbol, or 0 if it is not used. */
  readonly lengths: readonly number[];
  write(output: BitWriter, symbol: number): void;
}

/** Returns a code for a sequence of symbols below `size`, in which none has more than `maxBits` bits. */
export function huffmanCode(symbols: Iterable<number>, size: number, maxBits: number): HuffmanCode {
  // Decoders need at least two codes, so the first two symbols always get one.
  let counts = Array.from({ length: size }, (_, symbol): number => (symbol < 2 ? 1 : 0));
  for (const symbol of symbols) counts[symbol] = (counts[symbol] ?? 0) + 1;
  let lengths = depthsOf(counts);
  while (Math.max(...lengths) > maxBits) {
    counts = counts.map((count) => Math.ceil(count / 2));
    lengths = depthsOf(counts);
  }
  const codes = codesOf(lengths, maxBits);
  return {
    lengths,
    write: (output, symbol) => output.write(codes[symbol] ?? 0, lengths[symbol] ?? 0),
  };
}

/** Builds Huffman's tree by joining the two rarest branches, and returns the depth of each symbol. */
function depthsOf(counts: readonly number[]): number[] {
  const depths = counts.map(() => 0);
  const branches = counts
    .flatMap((count, symbol) => (count > 0 ? [{ count, symbols: [symbol] }] : []))
    .sort((a, b) => a.count - b.count);
  while (branches.length > 1) {
    const rarest = branches.splice(0, 2);
    const count = rarest.reduce((sum, branch) => sum + branch.count, 0);
    const symbols = rarest.flatMap((branch) => branch.symbols);
    for (const symbol of symbols) depths[symbol] = (depths[symbol] ?? 0) + 1;
    const place = branches.findIndex((branch) => branch.count > count);
    branches.splice(place < 0 ? branches.length : place, 0, { count, symbols });
  }
  return depths;
}

/** Numbers the symbols in the order of their lengths. Codes are sent with the highest bit first, so they are reversed. */
function codesOf(lengths: readonly number[], maxBits: number): number[] {
  const codes = lengths.map(() => 0);
  for (let bits = 1, next = 0; bits <= maxBits; bits += 1, next <<= 1)
    for (
      let symbol = lengths.indexOf(bits);
      symbol >= 0;
      symbol = lengths.indexOf(bits, symbol + 1)
    ) {
      let reversed = 0;
      for (let bit = 0; bit < bits; bit += 1) reversed = (reversed << 1) | ((next >>> bit) & 1);
      codes[symbol] = reversed;
      next += 1;
    }
  return codes;
}
