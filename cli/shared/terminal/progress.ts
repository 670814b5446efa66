/** Shows progress on standard error: a counter while many hosts are probed, and lines where there is no terminal. */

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

/** This leaves a margin, so that a busy machine is not silent for more than 30 s either. */
const LINE_MILLISECONDS = 25_000;

/** Has one entry for each piece of work in progress, with the innermost last. */
const describers: (() => string | undefined)[] = [];

/**
 * Prints a line at regular intervals until the work ends. Nested calls share the lines of the outermost one.
 * @param describe says what the work is doing, if that is known
 */
export async function withProgressLines<T>(
  work: () => Promise<T>,
  describe: () => string | undefined = () => undefined,
): Promise<T> {
  const began = Date.now();
  const print = (): void => {
    const seconds = Math.round((Date.now() - began) / 1000);
    process.stderr.write(`[${seconds} s] ${describers.at(-1)?.() ?? "still working"}\n`);
  };
  const timer = describers.length === 0 ? setInterval(print, LINE_MILLISECONDS) : undefined;
  describers.push(describe);
  try {
    return await work();
  } finally {
    describers.splice(describers.indexOf(describe), 1);
    clearInterval(timer);
  }
}
