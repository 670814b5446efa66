// Runs in a network namespace. Each message names a port there, and the Unix socket to which it leads.
const { connect, createServer } = require("node:net");
const { pipeline } = require("node:stream");

process.on("disconnect", () => process.exit());
process.on("message", ({ port, path }) => {
  createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    pipeline(socket, connect({ path, allowHalfOpen: true }), socket, () => {}),
  ).listen(port, "127.0.0.1", () => process.send(port));
});
