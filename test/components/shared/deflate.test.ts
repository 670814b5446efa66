import { createHash } from "node:crypto";
import { deflateSync, gunzipSync, inflateSync } from "node:zlib";
import { readSource } from "../../../components/host/sources";
import { stableDeflate, stableGzip } from "../../../components/shared/deflate";
import { huffmanCode } from "../../../components/shared/huffman";

const noise = (length: number): string =>
  createHash("shake256", { outputLength: length }).update("seed").digest("base64");

const SOURCE = readSource("payload/README.md");

it.each([
  ["nothing", ""],
  ["one byte", "a"],
  ["one letter, many times", "a".repeat(200_000)],
  [
    "every length of a repetition",
    Array.from({ length: 300 }, (_, at) => noise(300).slice(0, at)).join("|"),
  ],
  ["a repetition at the edge of the window", noise(24_576).repeat(2)],
  ["a repetition beyond it", `${noise(24_576)}.`.repeat(2)],
  ["noise in several blocks", noise(100_000)],
  ["other scripts", "größer 漢字 🙂 \0".repeat(50)],
  ["a manual", SOURCE],
])("packs %s so that zlib reads it", (_, text) => {
  expect(inflateSync(stableDeflate(text)).toString()).toBe(text);
  expect(gunzipSync(stableGzip(text)).toString()).toBe(text);
});

it("packs nearly as well as zlib", () => {
  expect(stableDeflate(SOURCE).length).toBeLessThan(deflateSync(SOURCE).length * 1.05);
});

it("names no time and no operating system in gzip's header", () => {
  expect(stableGzip("text").subarray(4, 10).toString("hex")).toBe("0000000000ff");
});

it("keeps codes within the format's limit, and complete, however uneven the counts are", () => {
  const symbols = Array.from({ length: 4096 }, (_, at) => Math.clz32(at + 1) - 19);
  const used = huffmanCode(symbols, 19, 7).lengths.filter((length) => length > 0);
  expect([used.length, Math.max(...used) <= 7]).toEqual([13, true]);
  expect(used.reduce((sum, length) => sum + 2 ** -length, 0)).toBe(1);
});
