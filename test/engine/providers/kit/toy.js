#!/usr/bin/env node
require(
  require("../../../../bin/runtime/bundle.js").bundle("test/engine/providers/kit/toyMain.ts"),
);
