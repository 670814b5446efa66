import { randomBytes } from "node:crypto";
import { existsSync, linkSync, renameSync, rmSync, writeFileSync } from "node:fs";

export interface AtomicWriteOptions {
  /** The permissions of the new file, to which the umask applies. */
  readonly mode?: number;
  /** If true, an existing file stays, and the write fails with EEXIST. */
  readonly exclusive?: boolean;
}

/** Writes a file in one step. Readers never see a part of it, and a write that fails leaves the old file as it was. */
export function atomicWrite(
  file: string,
  text: string,
  { mode = 0o666, exclusive = false }: AtomicWriteOptions = {},
): void {
  const temporary = `${file}.${randomBytes(4).toString("hex")}`;
  try {
    writeFileSync(temporary, text, { mode, flag: "wx" });
    if (exclusive) linkSync(temporary, file);
    else renameSync(temporary, file);
  } catch (error) {
    // Messages show this path, and users do not know the temporary file.
    (error as NodeJS.ErrnoException).path = file;
    throw error;
  } finally {
    if (existsSync(temporary)) rmSync(temporary);
  }
}
