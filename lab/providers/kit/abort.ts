/** Time in milliseconds that an aborted call has to report its own result. */
const GRACE = 1000;

/**
 * Runs a call under a signal. After an abort the call gets a moment to end by itself and report what it did. Then the
 * signal's reason is thrown.
 */
export async function runAborted<T>(signal: AbortSignal, call: () => Promise<T>): Promise<T> {
  signal.throwIfAborted();
  const { promise: givenUp, reject } = rejectable();
  let timer: NodeJS.Timeout | undefined;
  const onAbort = () => {
    timer = setTimeout(() => reject(signal.reason), GRACE);
  };
  signal.addEventListener("abort", onAbort, { once: true });
  try {
    return await Promise.race([call(), givenUp]);
  } catch (error) {
    // Node's own functions throw an AbortError without the signal's reason.
    if (signal.aborted && error instanceof Error && error.name === "AbortError")
      throw signal.reason;
    throw error;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", onAbort);
  }
}

function rejectable(): { promise: Promise<never>; reject: (reason: unknown) => void } {
  let reject!: (reason: unknown) => void;
  const promise = new Promise<never>((_, fail) => {
    reject = fail;
  });
  return { promise, reject };
}
