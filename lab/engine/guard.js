/**
 * Ends this process when its parent dies. The parent holds the other end of descriptor 3, which closes however it ends.
 * Without this, a program that waits for something other than the engine would keep running.
 */
const net = require("node:net");

const starter = new net.Socket({ fd: 3, readable: true, writable: false });
starter.on("error", () => undefined);
starter.on("close", () => process.kill(process.pid, "SIGKILL"));
starter.resume();
starter.unref();
