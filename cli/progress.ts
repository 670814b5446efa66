/** Progress of probing many hosts, on standard error. */

/** After this time the progress is shown. */
const DELAY_MILLISECONDS = 2000;

export interface ProbeProgress {
  /** Counts one more host. */
  one(): void;
  /** Removes the count. */
  end(): void;
}

/** Words for the progress text. */
interface Words {
  readonly done: string;
  readonly doing: string;
}

/** A counter on a terminal; elsewhere one plain line if it takes longer than two seconds. */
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
