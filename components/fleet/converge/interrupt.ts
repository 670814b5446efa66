/**
 * Ends the program after Ctrl-C. The engine cancels the language host, which sends SIGINT to the program at once, and
 * kills it 5 s later.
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
  if (!process.listeners("SIGINT").includes(interrupted)) process.once("SIGINT", interrupted);
}

function interrupted(): void {
  const end = (): void => void process.kill(process.pid, "SIGINT");
  setTimeout(end, FINAL_LOG_MS);
  runProgress.interrupt();
  void (stepsIfAny()?.interrupt() ?? Promise.resolve()).then(end, end);
}
