const { spawnSync } = require("node:child_process");
const { bundle } = require("../../bin/runtime/bundle.js");
// Own network namespace in which this machine has every address of 10.8.0.0/16, so that no other machine is dialled.
const network = 'ip link set lo up && ip route add local 10.8.0.0/16 dev lo && exec "$@"';
const programs = ["test/bench/status.ts", "test/bench/sshServers.ts"].map((name) =>
  bundle(name, ["ssh2"]),
);
const argv = ["--net", "sh", "-c", network, "sh", process.execPath, ...programs];
const { status } = spawnSync("unshare", [...argv, ...process.argv.slice(2)], { stdio: "inherit" });
process.exitCode = status ?? 1;
