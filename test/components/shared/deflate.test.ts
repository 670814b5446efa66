import { createHash } from "node:crypto";
import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deflateSync, gunzipSync, inflateSync } from "node:zlib";
import { readSource } from "../../../components/host/sources";
import { cachedDeflate, stableDeflate, stableGzip } from "../../../components/shared/deflate";
import { projectRoot } from "../../../components/shared/projectRoot";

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

it("names no time in gzip's header, and always the same operating system", () => {
  expect(stableGzip("text").subarray(4, 10).toString("hex")).toBe("000000000003");
});

it("takes from the cache only what unpacks to the same text", () => {
  const name = `test-${process.pid}`;
  const file = join(projectRoot(), ".cache", "packed", name);
  const unpacked = (text: string) =>
    inflateSync(Buffer.from(cachedDeflate(name, text), "base64")).toString();
  try {
    expect(unpacked("first")).toBe("first");
    const { ino } = statSync(file);
    expect([unpacked("first"), statSync(file).ino]).toEqual(["first", ino]);
    expect(unpacked("other")).toBe("other");
    writeFileSync(file, "damaged");
    expect(unpacked("other")).toBe("other");
  } finally {
    rmSync(file, { force: true });
  }
});
