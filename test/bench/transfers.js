require("../../bin/runtime/transpile.js");
// The tests' stacks need this secrets provider.
void require("../vault.js")().then(() => require("./transfers.ts"));
