/** A node's folder as one text, for the secret output `nodeFolders`. */

import { inflateSync } from "node:zlib";
import * as z from "zod";
import { stableDeflate } from "../../shared/deflate";

/** The file with the node's specification, and the checksums of all other files. */
export const MANIFEST = "node.json";

/** Returns whether the path stays inside the folder. */
export function isInside(path: string): boolean {
  return path.split("/").every((part) => !["", ".", ".."].includes(part));
}

const folderFile = z.object({ text: z.string(), mode: z.enum(["0600", "0644", "0755"]) });
const nodeFolder = z.object({
  /** The digest of everything that is installed; secrets count by their keyed digests. */
  digest: z.string(),
  files: z.record(z.string().refine(isInside), folderFile),
});

export type FolderFile = z.infer<typeof folderFile>;
export type NodeFolder = z.infer<typeof nodeFolder>;

export function packFolder(folder: NodeFolder): string {
  return stableDeflate(JSON.stringify(folder)).toString("base64");
}

/** @returns undefined for any other text */
export function unpackFolder(packed: string): NodeFolder | undefined {
  try {
    return nodeFolder.parse(JSON.parse(inflateSync(Buffer.from(packed, "base64")).toString()));
  } catch {
    return undefined;
  }
}
