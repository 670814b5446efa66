/**
 * Simulates any number of hosts: one SSH server on every loopback address, in its own process, so that its CPU time is
 * not the controller's. Accepts the key that it has generated, and answers every command with the text from its stdin.
 */

import { readFileSync } from "node:fs";
import { type AddressInfo } from "node:net";
import { Server, utils } from "ssh2";
import { makeKeyPair } from "../../lab/fleet/keys";

const answer = readFileSync(0, "utf8");
const host = makeKeyPair();
const operator = makeKeyPair();
const allowed = utils.parseKey(operator.public);
if (allowed instanceof Error) throw allowed;

const server = new Server({ hostKeys: [host.private] }, (client) => {
  client.on("error", () => undefined);
  client.on("authentication", (context) => {
    const isAllowed =
      context.method === "publickey" &&
      context.key.data.equals(allowed.getPublicSSH()) &&
      (context.signature === undefined ||
        allowed.verify(context.blob as Buffer, context.signature, context.hashAlgo) === true);
    if (isAllowed) context.accept();
    else context.reject(["publickey"]);
  });
  client.on("session", (accept) => {
    accept().on("exec", (acceptExec) => {
      const channel = acceptExec();
      channel.on("error", () => undefined);
      channel.resume().once("end", () => {
        channel.write(answer);
        channel.exit(0);
        channel.end();
      });
    });
  });
});
server.listen(0, "0.0.0.0", () => {
  const { port } = server.address() as AddressInfo;
  const access = { port, hostKey: host.public, operatorKey: operator.private };
  process.stdout.write(`${JSON.stringify(access)}\n`);
});
