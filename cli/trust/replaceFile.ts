import {
  accessSync,
  chownSync,
  closeSync,
  constants,
  fchmodSync,
  fsyncSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { UsageError } from "../common/usageError";

/**
 * Replaces a file's content atomically. Mode and owner stay, and a symbolic link stays one. A read-only file is not
 * replaced.
 *
 * @param before content that the new one is based on
 * @throws UsageError if the file has changed since, or cannot be written
 */
export function replaceFile(file: string, before: string, after: string): void {
  const target = realpathSync(file);
  const temporary = join(dirname(target), `.${basename(target)}.${process.pid}`);
  try {
    // A rename would also replace a read-only file.
    accessSync(target, constants.W_OK);
    const { mode, uid, gid } = statSync(target);
    const descriptor = openSync(temporary, "wx", 0o600);
    try {
      writeFileSync(descriptor, after);
      fchmodSync(descriptor, mode & 0o7777);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    if (process.getuid?.() === 0) chownSync(temporary, uid, gid);
    if (readFileSync(target, "utf8") !== before)
      throw new UsageError(
        `${file} was changed by another program meanwhile; nothing was recorded`,
      );
    renameSync(temporary, target);
  } catch (error) {
    rmSync(temporary, { force: true });
    if (error instanceof UsageError) throw error;
    throw new UsageError(`cannot write ${file}: ${(error as NodeJS.ErrnoException).code}`);
  }
}
