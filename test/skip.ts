/** Skips tests that this machine cannot run. The reason ends the title, where test/count.js finds it. */

import { existsSync } from "node:fs";

type Reason = string | null | false;

export const NEEDS_LINUX: Reason = !existsSync("/proc/self") && "needs Linux";
/** Forwarders and SSH servers on loopback have addresses other than 127.0.0.1, which macOS lacks. */
export const NEEDS_LOOPBACK_RANGE = NEEDS_LINUX;
export const NEEDS_ROOT: Reason = process.getuid?.() !== 0 && "needs root";

const withReason = (title: string, reason: string): string => `${title} (skipped here: ${reason})`;

/** Returns `it` or `describe`, which skips its tests if there is a reason. */
function unless<Define extends jest.It | jest.Describe>(define: Define, reason: Reason): Define {
  if (!reason) return define;
  const titled =
    (skip: unknown) =>
    (title: string, ...rest: unknown[]): unknown =>
      Reflect.apply(skip as () => void, undefined, [withReason(title, reason), ...rest]);
  const each = (table: readonly unknown[]) => titled(define.skip.each(table));
  return Object.assign(titled(define.skip), { each }) as unknown as Define;
}

export const itUnless = (reason: Reason): jest.It => unless(it, reason);
export const describeUnless = (reason: Reason): jest.Describe => unless(describe, reason);
