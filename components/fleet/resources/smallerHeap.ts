/**
 * Reduces the program's memory use through V8's flags. These affect the whole process, so they are set only under
 * `runProgram`, in a process that Pulumi has started.
 */

import { setFlagsFromString } from "node:v8";
import { isInline } from "./sdk";
import { stackRun } from "./stackRun";

function setFlags(...flags: readonly string[]): void {
  if (stackRun().callsFunction && !isInline()) for (const flag of flags) setFlagsFromString(flag);
}

/** Slows the growth of the heap, as bin/runtime/smallHeap.js does for the other programs. */
export function keepHeapSmall(): void {
  setFlags("--semi-space-growth-factor=1", "--heap-growing-percent=40");
}

/** Makes V8 collect garbage still more often. That takes processor time, so only runs that change many hosts do it. */
export function keepHeapSmaller(): void {
  setFlags("--optimize-for-size", "--heap-growing-percent=25");
}
