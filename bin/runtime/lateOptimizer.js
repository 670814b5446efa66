/**
 * Makes V8 optimize a function only after 30 times as much use. A run on a few dozen hosts ends before most of that
 * compiling has paid off, while the hot code of a large fleet is still optimized.
 */
const { setFlagsFromString } = require("node:v8");

/** V8 prints an error for a flag that it lacks, so other versions of Node keep their default. */
const FLAGS = {
  20: ["--interrupt-budget=2000000"],
  22: ["--invocation-count-for-turbofan=90000"],
  24: ["--invocation-count-for-turbofan=90000", "--invocation-count-for-maglev=12000"],
}[parseInt(process.versions.node, 10)];

// V8 rejects the precompiled code of Node's own modules once any flag has changed, so the large ones are loaded first.
for (const name of ["child_process", "crypto", "http2", "https", "zlib"]) require(`node:${name}`);
for (const flag of FLAGS ?? []) setFlagsFromString(flag);
