/**
 * Required first by programs that run beside each other on one machine: V8 collects garbage more often, and with hundreds of
 * hosts they need little more than half of the memory.
 */
const { setFlagsFromString } = require("node:v8");

setFlagsFromString("--semi-space-growth-factor=1");
setFlagsFromString("--heap-growing-percent=40");
