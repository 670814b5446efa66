/** Shows the progress of probing many hosts, on standard error. */

/** After this time the progress is shown. */
const DELAY_MILLISECONDS = 2000;

export interface ProbeProgress {
  /** Counts one more host. */
  one(): void;
  /** Removes the count. */
  end(): void;
}

interface Words {
  readonly done: string;
  readonly doing: string;
}

/** Shows a counter on a terminal. Elsewhere it prints one plain line if the work takes longer than two seconds. */
export function probeProgress(
  total: number,
  stream: NodeJS.WriteStream = process.stderr,
  { done: counted, doing }: Words = { done: "checked", doing: "checking" },
): ProbeProgress {
  if (stream.isTTY) {
    let done = 0;
    return {
      one: () => void stream.write(`\r${counted} ${(done += 1)} of ${total}`),
      end: () => void stream.write("\r\u001b[K"),
    };
  }
  const timer = setTimeout(
    () => stream.write(`${doing} ${total} ${total === 1 ? "host" : "hosts"}\n`),
    DELAY_MILLISECONDS,
  );
  return { one: () => undefined, end: () => clearTimeout(timer) };
}
