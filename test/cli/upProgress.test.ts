import { existsSync, writeFileSync } from "node:fs";
import { showsProgress, withProgress } from "../../cli/shared/pulumiRuns/upProgress";
import { withProgressLines } from "../../cli/shared/terminal/progress";
import { PROGRESS_VARIABLE } from "../../components/fleet/run/progress";
import { eventually } from "../eventually";

it("is shown only where Pulumi draws its table", () => {
  expect(showsProgress(["--yes", "-s", "prod"], {}, true)).toBe(true);
  expect(showsProgress([], {}, false)).toBe(false);
  expect(showsProgress([], { CI: "true" }, true)).toBe(false);
  for (const flag of ["--json", "-j", "-yj", "--diff", "--non-interactive"])
    expect([flag, showsProgress([flag], {}, true)]).toEqual([flag, false]);
});

it("draws in the last row, cut to its width, and leaves nothing behind if the run fails", async () => {
  const written: string[] = [];
  const terminal = { rows: 24, columns: 20, write: (text: string) => written.push(text) };
  const row = (text: string) => `\u001b7\u001b[24;1H\u001b[0m${text}\u001b[K\u001b8`;
  let file = "";
  const run = async (environment: Record<string, string>) => {
    file = environment[PROGRESS_VARIABLE] ?? "";
    writeFileSync(file, JSON.stringify({ wave: "voters", total: 5, done: 2, waits: [] }));
    await eventually(() => written[0]);
    throw new Error("lost");
  };
  await expect(withProgress(run, terminal)).rejects.toThrow("lost");
  expect([written[0], written.at(-1)]).toEqual([row("voters: 2 of 5 hos…"), row("")]);
  expect(existsSync(file)).toBe(false);
});

it("prints one line at least every 30 s without a terminal, also before and after the run", async () => {
  jest.useFakeTimers();
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  const wait = () => jest.advanceTimersByTimeAsync(30_000);
  const run = async (environment: Record<string, string>) => {
    const progress = { wave: "voters", total: 5, done: 2, waits: [] };
    writeFileSync(environment[PROGRESS_VARIABLE] ?? "", JSON.stringify(progress));
    await wait();
  };
  try {
    await withProgressLines(async () => {
      await wait();
      await withProgress(run, "lines");
      await wait();
    });
    await wait();
    expect(write.mock.calls.map(([text]) => text)).toEqual([
      "[25 s] still working\n",
      "[50 s] voters: 2 of 5 hosts done\n",
      "[75 s] still working\n",
    ]);
  } finally {
    write.mockRestore();
    jest.useRealTimers();
  }
});
