/**
 * Compresses what runs compare. Each build of Node's zlib gives other bytes for the same text, so a laptop and CI would
 * each find the other's result changed. This encoder of RFC 1951 gives the same bytes everywhere, and any zlib reads them.
 */

import { deflateSync, gzipSync } from "node:zlib";
import { BitWriter, huffmanCode } from "./huffman";

const [MIN_MATCH, MAX_MATCH, WINDOW] = [3, 258, 32_768];
/** This many earlier places are tried for a match. More would cost more time than they save bytes. */
const TRIES = 24;
const HASH_BITS = 16;
/** Each block has codes of its own, which follow changes in the kind of text. */
const BLOCK_TOKENS = 16_384;
const END_OF_BLOCK = 256;
const ORDER_OF_LENGTHS = [16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15];
const { clz32, imul, max, min } = Math;

/** Returns the text in zlib's format. The checksum at the end is defined by the format, so Node may compute it. */
export function stableDeflate(text: string): Buffer {
  const bytes = Buffer.from(text);
  const checksum = deflateSync(bytes, { level: 0 }).subarray(-4);
  return Buffer.concat([Buffer.of(0x78, 0x9c), blocksOf(bytes), checksum]);
}

/** Returns the text in gzip's format, with a header that names no time and no operating system. */
export function stableGzip(text: string): Buffer {
  const bytes = Buffer.from(text);
  const checksum = gzipSync(bytes, { level: 0 }).subarray(-8);
  return Buffer.concat([
    Buffer.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff),
    blocksOf(bytes),
    checksum,
  ]);
}

function blocksOf(bytes: Uint8Array): Uint8Array {
  const tokens = tokensOf(bytes);
  const output = new BitWriter();
  for (let at = 0; at === 0 || at < tokens.length; at += BLOCK_TOKENS) {
    output.write(at + BLOCK_TOKENS >= tokens.length ? 1 : 0, 1);
    writeBlock(output, tokens.subarray(at, at + BLOCK_TOKENS));
  }
  return output.bytes();
}

/** Returns a token for each byte or repetition: the byte itself, or `length << 16 | distance`. */
function tokensOf(bytes: Uint8Array): Uint32Array {
  const earlier = earlierPlaces(bytes);
  const tokens = new Uint32Array(bytes.length);
  let count = 0;
  let match = 0;
  for (let at = 0; at < bytes.length; count += 1) {
    // A match is given up for a longer one that begins at the next byte.
    const next = longerMatch(bytes, earlier, at + 1, match >>> 16);
    const isTaken = match !== 0 && next === 0;
    tokens[count] = isTaken ? match : (bytes[at] ?? 0);
    at += isTaken ? match >>> 16 : 1;
    match = isTaken ? longerMatch(bytes, earlier, at, 0) : next;
  }
  return tokens.subarray(0, count);
}

/** Returns for each place the nearest one before it whose next four bytes have the same hash, or -1. */
function earlierPlaces(bytes: Uint8Array): Int32Array {
  const latest = new Int32Array(1 << HASH_BITS).fill(-1);
  const earlier = new Int32Array(bytes.length).fill(-1);
  let word = 0;
  for (let end = 0; end < bytes.length; end += 1) {
    word = (word << 8) | (bytes[end] ?? 0);
    if (end < 3) continue;
    const hash = imul(word, 0x9e3779b1) >>> (32 - HASH_BITS);
    earlier[end - 3] = latest[hash] ?? -1;
    latest[hash] = end - 3;
  }
  return earlier;
}

/** Returns the token of the best match at a place, or 0 if none is longer than `toBeat`. */
function longerMatch(bytes: Uint8Array, earlier: Int32Array, at: number, toBeat: number): number {
  const limit = min(MAX_MATCH, bytes.length - at);
  let longest = max(toBeat, MIN_MATCH);
  let token = 0;
  let from = earlier[at] ?? -1;
  for (let left = TRIES; left > 0 && longest < limit && from >= max(0, at - WINDOW); left -= 1) {
    let length = 0;
    if (bytes[from + longest] === bytes[at + longest])
      while (length < limit && bytes[from + length] === bytes[at + length]) length += 1;
    if (length > longest) {
      longest = length;
      token = (length << 16) | (at - from);
    }
    from = earlier[from] ?? -1;
  }
  return token;
}

/** Lengths and distances are written as a symbol for their highest bits, followed by this many further bits. */
const lengthBits = (length: number): number =>
  length === MAX_MATCH ? 0 : max(0, 29 - clz32(length - MIN_MATCH));
const distanceBits = (distance: number): number => max(0, 30 - clz32(distance - 1));

function symbolOf(token: number): number {
  const length = token >>> 16;
  if (length === 0) return token;
  const bits = lengthBits(length);
  return length === MAX_MATCH ? 285 : 257 + 4 * bits + ((length - MIN_MATCH) >>> bits);
}

function distanceSymbolOf(token: number): number {
  const bits = distanceBits(token & 0xffff);
  return 2 * bits + (((token & 0xffff) - 1) >>> bits);
}

function writeBlock(output: BitWriter, tokens: Uint32Array): void {
  const main = huffmanCode([...tokens.map(symbolOf), END_OF_BLOCK], 286, 15);
  const matches = tokens.filter((token) => token > 0xffff);
  const distances = huffmanCode(matches.map(distanceSymbolOf), 30, 15);
  writeHeader(output, main.lengths, distances.lengths);
  for (const token of tokens) {
    main.write(output, symbolOf(token));
    if (token <= 0xffff) continue;
    output.write((token >>> 16) - MIN_MATCH, lengthBits(token >>> 16));
    distances.write(output, distanceSymbolOf(token));
    output.write((token & 0xffff) - 1, distanceBits(token & 0xffff));
  }
  main.write(output, END_OF_BLOCK);
}

/** Writes the block's type, which is "dynamic codes", and the lengths of those codes. */
function writeHeader(output: BitWriter, main: readonly number[], distances: readonly number[]) {
  const lengths = [...main, ...distances];
  const code = huffmanCode(lengths, ORDER_OF_LENGTHS.length, 7);
  output.write(2, 2);
  output.write(main.length - 257, 5);
  output.write(distances.length - 1, 5);
  output.write(ORDER_OF_LENGTHS.length - 4, 4);
  for (const symbol of ORDER_OF_LENGTHS) output.write(code.lengths[symbol] ?? 0, 3);
  for (const length of lengths) code.write(output, length);
}
