import { type Duplex } from "node:stream";

/** Total limit, in multiples of `patience`: a slow trickle of bytes must not keep a handshake open. */
const MAX_STRETCH = 4;

export interface ProgressWatch {
  /** Rejects when the stream has been silent for too long. */
  readonly promise: Promise<never>;
  /** Call this once the stream has a reader: an earlier listener would consume the first bytes. */
  start(): void;
  stop(): void;
}

/**
 * Fails if a stream stays silent.
 * @param patience allowed silence in milliseconds
 * @param awaited what the other side has to send next, for the error's text
 */
export function watchProgress(
  stream: Duplex,
  patience: number,
  awaited: () => string,
): ProgressWatch {
  let fail!: (error: Error) => void;
  const promise = new Promise<never>((_, reject) => {
    fail = reject;
  });
  promise.catch(() => undefined);
  let seen = false;
  let rounds = 0;
  let timer: NodeJS.Timeout | undefined;
  const note = () => {
    seen = true;
  };
  const look = () => {
    // If this process was delayed, timers run before bytes that have already arrived.
    setImmediate(() => {
      if (!timer) return;
      rounds += 1;
      if (!seen || rounds >= MAX_STRETCH) {
        const seconds = (patience * (seen ? rounds : 1)) / 1000;
        fail(new Error(`no answer within ${seconds} s while waiting for ${awaited()}`));
        return;
      }
      seen = false;
      timer = setTimeout(look, patience);
    });
  };
  return {
    promise,
    start() {
      stream.on("data", note);
      timer = setTimeout(look, patience);
    },
    stop() {
      stream.off("data", note);
      clearTimeout(timer);
      timer = undefined;
    },
  };
}
