/** The engine sends two SIGINT for one Ctrl-C, and Node dies at once of one for which it has no listener. */

import * as pulumi from "@pulumi/pulumi";
import { endOnInterrupt } from "../../../components/fleet/converge/interrupt";
import { runProgress } from "../../../components/fleet/resources/progress";

it("survives a second SIGINT until it has reported the first, and then ends by that signal", async () => {
  jest.useFakeTimers();
  const events: string[] = [];
  const note = (what: string): true => {
    events.push(`${what} with ${process.listenerCount("SIGINT")} listeners`);
    return true;
  };
  jest.spyOn(pulumi.runtime, "hasEngine").mockReturnValue(true);
  jest.spyOn(runProgress, "interrupt").mockImplementation(() => void note("report"));
  jest.spyOn(process, "kill").mockImplementation((_, signal) => note(String(signal)));
  try {
    endOnInterrupt();
    process.emit("SIGINT");
    process.emit("SIGINT");
    await jest.advanceTimersByTimeAsync(0);
    expect(events).toEqual(["report with 1 listeners", "SIGINT with 0 listeners"]);
  } finally {
    jest.restoreAllMocks();
    jest.useRealTimers();
  }
});
