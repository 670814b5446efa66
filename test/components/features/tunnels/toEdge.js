// Preloaded into a process: redirects its TLS connections to the lab's edge on this machine.
const tls = require("node:tls");

const { connect } = tls;
tls.connect = (options, ...rest) =>
  connect({ ...options, host: "127.0.0.1", port: Number(process.env.LAB_EDGE_PORT) }, ...rest);
