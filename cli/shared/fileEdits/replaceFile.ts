import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { whyUnreadable } from "../../../hosts/unreadable";
import { UsageError } from "../terminal/usageError";

/**
 * Replaces a file's content atomically. Mode and owner stay, and a symbolic link stays one. A read-only file is not
 * replaced. This is the only way in which commands replace a user's file.
 *
 * @param before content that the new one is based on; undefined replaces any content, or creates the file
 * @throws UsageError if the file has changed since, or cannot be written
 */
export function replaceFile(file: string, before: string | undefined, after: string): void {
  try {
    // Nothing can be lost at a new path, or at a device such as /dev/stdout.
    if (before === undefined && !statSync(file, { throwIfNoEntry: false })?.isFile())
      writeFileSync(file, after);
    else replaceTarget(file, before, after);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`cannot write ${file}: ${whyUnreadable(error)}`);
  }
}

function replaceTarget(file: string, before: string | undefined, after: string): void {
  const target = realpathSync(file);
  const temporary = join(dirname(target), `.${basename(target)}.${process.pid}`);
  // A rename would also replace a read-only file.
  accessSync(target, constants.W_OK);
  const { mode, uid, gid } = statSync(target);
  try {
    writeFileSync(temporary, after, { mode: 0o600, flag: "wx", flush: true });
    if (process.getuid?.() === 0) chownSync(temporary, uid, gid);
    else if (process.getgroups?.().includes(gid)) chownSync(temporary, -1, gid);
    chmodSync(temporary, mode & 0o7777);
    if (before !== undefined && readFileSync(target, "utf8") !== before)
      throw new UsageError(
        `${file} was changed by another program meanwhile; nothing was recorded`,
      );
    renameSync(temporary, target);
  } finally {
    rmSync(temporary, { force: true });
  }
}
