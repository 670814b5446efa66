import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import {
  describeLock,
  findLocks,
  type FoundLock,
  hereNow,
  isStale,
  type LockOwner,
} from "../../../components/shared/pulumiFiles/locks";
import { EngineError } from "../errors";

/**
 * Locks a stack. Locks of killed runs on this machine are removed with a warning.
 * @param warn called for each removed lock
 * @throws EngineError naming the owner when another process has the lock
 */
export function takeLock(
  folder: string,
  stack: string,
  warn: (text: string) => void = () => undefined,
): { release(): void } {
  for (const lock of findLocks(folder).filter(({ owner }) => isStale(owner))) {
    fs.rmSync(lock.file, { force: true });
    warn(`removed the lock of a killed run: ${describeLock(lock.owner, hereNow())}`);
  }
  refuseIfLocked(folder, stack, undefined);
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  const file = path.join(folder, `${randomUUID()}.json`);
  const owner: LockOwner = {
    pid: process.pid,
    username: os.userInfo().username,
    hostname: os.hostname(),
    timestamp: new Date().toISOString(),
  };
  fs.writeFileSync(file, JSON.stringify(owner), { mode: 0o600 });
  try {
    // Another process may have locked it between the check and the write: then both fail.
    refuseIfLocked(folder, stack, file);
  } catch (error) {
    fs.rmSync(file, { force: true });
    throw error;
  }
  return { release: () => fs.rmSync(file, { force: true }) };
}

/** Removes every lock of a stack and returns what was there. */
export function cancelLocks(folder: string): FoundLock[] {
  const locks = findLocks(folder);
  for (const lock of locks) fs.rmSync(lock.file, { force: true });
  return locks;
}

function refuseIfLocked(folder: string, stack: string, own: string | undefined): void {
  const locks = findLocks(folder).filter((lock) => lock.file !== own);
  if (locks.length === 0) return;
  const lines = locks.map((lock) => `  ${lock.file}: ${describeLock(lock.owner, hereNow())}`);
  throw new EngineError(
    [
      `the stack ${stack} is locked by ${locks.length === 1 ? "another run" : `${locks.length} other runs`}:`,
      ...lines,
      "Wait for it to end, or release it with `pulumi cancel` if you are sure that it is gone.",
    ].join("\n"),
  );
}
