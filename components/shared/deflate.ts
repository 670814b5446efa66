/**
 * Compresses what runs compare. Each build of Node's zlib gives other bytes for the same text, so a laptop and CI would
 * each find the other's result changed. fflate is plain JavaScript and pinned, so it gives the same bytes everywhere.
 */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { inflateSync } from "node:zlib";
import { gzipSync, zlibSync } from "fflate";
import { atomicWrite } from "./atomicWrite";
import { projectRoot } from "./projectRoot";

/** Returns the text in zlib's format. */
export const stableDeflate = (text: string): Buffer => Buffer.from(zlibSync(Buffer.from(text)));

/** Returns the text in gzip's format, with a header that names no time. */
export const stableGzip = (text: string): Buffer =>
  Buffer.from(gzipSync(Buffer.from(text), { mtime: 0 }));

/**
 * Returns `stableDeflate` as base64, from the cache if that unpacks to the same text. The text must have no secret.
 * @param name of the file in the cache
 */
export function cachedDeflate(name: string, text: string): string {
  try {
    const packed = readFileSync(cacheFile(name), "utf8");
    const bytes = Buffer.from(packed, "base64");
    if (inflateSync(bytes).equals(Buffer.from(text))) return bytes.toString("base64");
  } catch {
    // The file is missing or damaged, and is written again.
  }
  const packed = stableDeflate(text).toString("base64");
  try {
    atomicWrite(cacheFile(name), packed);
  } catch {
    // Without a cache, the next run only takes longer.
  }
  return packed;
}

function cacheFile(name: string): string {
  const { cacheFolder } = createRequire(join(projectRoot(), "package.json"))(
    "./bin/runtime/cacheFolder.js",
  ) as { cacheFolder: (name: string) => string };
  return join(cacheFolder("packed"), name);
}
