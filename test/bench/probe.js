const { bundle } = require("../../bin/runtime/bundle.js");
process.argv.splice(2, 0, bundle("test/bench/sshServers.ts", ["ssh2"]));
require(bundle("test/bench/probe.ts", ["ssh2"]));
