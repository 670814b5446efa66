import { probeProgress } from "../../cli/shared/terminal/progress";

const WAITED = 2001;

/** A stream that records what is written. */
function stream(isTTY: boolean): { written: string[]; stream: NodeJS.WriteStream } {
  const written: string[] = [];
  const write = (text: string) => written.push(text) > 0;
  return { written, stream: { isTTY, write } as unknown as NodeJS.WriteStream };
}

describe("the progress counter", () => {
  beforeEach(() => jest.useFakeTimers());
  afterEach(() => jest.useRealTimers());

  it("is a line on a terminal, and is cleared at the end", () => {
    const { written, stream: terminal } = stream(true);
    const progress = probeProgress(2, terminal);
    progress.one();
    progress.one();
    progress.end();
    expect(written).toEqual(["\rchecked 1 of 2", "\rchecked 2 of 2", "\r\u001b[K"]);
  });

  it.each([
    [1, "checking 1 host\n"],
    [500, "checking 500 hosts\n"],
  ])("prints one line elsewhere when it takes long: %d", (total, line) => {
    const { written, stream: pipe } = stream(false);
    const progress = probeProgress(total, pipe);
    progress.one();
    expect(written).toEqual([]);
    jest.advanceTimersByTime(WAITED);
    progress.end();
    expect(written).toEqual([line]);
  });

  it("prints nothing elsewhere when it is done soon", () => {
    const { written, stream: pipe } = stream(false);
    probeProgress(3, pipe).end();
    jest.advanceTimersByTime(WAITED);
    expect(written).toEqual([]);
  });
});
