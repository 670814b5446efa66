/** Brokers with the stack's configuration for relays, on loopback. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type BrokerLogin,
  certificateOf,
  loginAt,
  passwordAt,
} from "../../../../components/features/relay/logins";
import { natsProgram } from "../../../../components/features/relay/nats";
import { type Program, type ProgramOptions } from "../../../../components/features/relay/program";
import { rabbitProgram } from "../../../../components/features/relay/rabbitmq";
import { redisProgram } from "../../../../components/features/relay/redis";
import { type Broker, brokerServer, type Kind } from "./brokerServers";

export const SECRET = "a secret of the stack";
const ARCHIVE = { version: "2.9.10", sha256: { x86_64: null, aarch64: null } };
const PROGRAMS: Readonly<Record<Kind, (options: ProgramOptions) => Program>> = {
  nats: (options) => natsProgram(ARCHIVE, null, options),
  redis: (options) => redisProgram("5:7.0.15-1", null, options, "planted-admin"),
  rabbitmq: (options) => rabbitProgram("3.10.8-1", null, options),
};

export interface StackServer extends Broker {
  /** Replaces the list of nodes, as a run does when one has joined or left. */
  admit(nodes: readonly string[]): void;
  /** @param port where the node reaches the server, if not at its own */
  loginOf(node: string, port?: number): BrokerLogin;
}

/** @param relay name of the host on which it would run */
export async function stackServer(
  kind: Kind,
  relay: string,
  first: readonly string[],
): Promise<StackServer> {
  let admit: StackServer["admit"] = () => undefined;
  const { certificate, key } = await certificateOf(SECRET, relay);
  const server = await brokerServer(kind, (port, folder) => {
    const [configFile, certificateFile] = [join(folder, "server.conf"), join(folder, "relay.pem")];
    writeFileSync(certificateFile, certificate + key);
    const programFor = (nodes: readonly string[]) => {
      const users = nodes.map((node) => ({ node, password: passwordAt(SECRET, relay, node) }));
      const place = { port, host: "127.0.0.1", certificateFile, configFile };
      return PROGRAMS[kind]({ ...place, users, owner: "root" });
    };
    admit = (nodes) => {
      for (const [path, text] of Object.entries(programFor(nodes).users ?? {}))
        writeFileSync(path, text);
    };
    admit(first);
    const { secrets, users = {} } = programFor(first);
    return { text: secrets[configFile] ?? "", usersFile: Object.keys(users)[0] };
  });
  const loginOf = (node: string, port = server.port) => {
    const user = { node, password: passwordAt(SECRET, relay, node) };
    return loginAt(kind, user, `127.0.0.1:${port}`, { certificate, key });
  };
  return { ...server, admit, loginOf };
}

/** Credentials of the nodes, for `relayed`. */
export function stackBroker(kind: Kind, server: StackServer) {
  return { kind, loginOf: (node: string) => server.loginOf(node) };
}
