/**
 * Ends the program after Ctrl-C. The engine cancels the language host, which sends SIGINT to the program at once, and
 * kills it 5 s later. The engine sends another SIGINT when it closes the language host.
 */

import * as pulumi from "@pulumi/pulumi";
import { runProgress } from "../resources/progress";
import { isInline } from "../resources/sdk";
import { stepsIfAny } from "../resources/steps";

/** How long an interrupted program waits for the engine to take its last message, in milliseconds. */
const FINAL_LOG_MS = 2000;

/** Handles SIGINT from now on. An inline program's process is not ours to end, and mocks have no engine. */
export function endOnInterrupt(): void {
  if (isInline() || !pulumi.runtime.hasEngine()) return;
  if (!process.listeners("SIGINT").includes(interrupted)) process.on("SIGINT", interrupted);
}

let isEnding = false;

/** Stays installed until the end. Otherwise the second signal would kill the program before it has reported the first. */
function interrupted(): void {
  if (isEnding) return;
  isEnding = true;
  const end = (): void => void process.off("SIGINT", interrupted).kill(process.pid, "SIGINT");
  setTimeout(end, FINAL_LOG_MS);
  runProgress.interrupt();
  void (stepsIfAny()?.interrupt() ?? Promise.resolve()).then(end, end);
}
