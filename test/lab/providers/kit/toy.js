#!/usr/bin/env node
require(require("../../../../bin/runtime/bundle.js").bundle("test/lab/providers/kit/toyMain.ts"));
