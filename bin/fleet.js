#!/usr/bin/env node
require("./runtime/directLoopback.js");
const { bundle } = require("./runtime/bundle.js");
const { loadBundle } = require("./runtime/codeCache.js");

function findProgram() {
  try {
    return bundle("cli/main.ts");
  } catch (error) {
    // Without a stack trace, because the cause is the machine, such as a full disk.
    process.stderr.write(`fleet: the program cannot be prepared: ${error.message}\n`);
    process.exit(1);
  }
}

loadBundle(findProgram()).start();
