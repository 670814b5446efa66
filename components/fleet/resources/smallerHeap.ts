import { setFlagsFromString } from "node:v8";

/**
 * V8 collects garbage more often from now on than bin/runtime/smallHeap.js says. That takes processor time, so it is for runs that
 * change many hosts.
 */
export function keepHeapSmaller(): void {
  setFlagsFromString("--optimize-for-size");
  setFlagsFromString("--heap-growing-percent=25");
}
