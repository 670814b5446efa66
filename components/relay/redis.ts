/** A Redis server as a relay: its configuration, with a user for each node. Pure. */

import { createHash } from "node:crypto";
import { MANAGED, toolPath } from "../host/names";
import {
  answersWith,
  debianTool,
  mailboxWord,
  MOST_WAITING,
  type Program,
  type ProgramOptions,
  rootOf,
  type ServerOptions,
} from "./program";

const NAME = "redis-server";

/** @param mirror Debian mirror; null: the host's own package sources */
export function redisProgram(
  version: string,
  mirror: string | null,
  options: ProgramOptions,
): Program {
  const { configFile } = options;
  const libraries = ["x86_64", "aarch64"].map(
    (machine) => `${rootOf(NAME, version)}/usr/lib/${machine}-linux-gnu`,
  );
  return {
    tool: debianTool(NAME, {
      ...{ version, mirror, member: "usr/bin/redis-server" },
      packages: ["redis-server", "redis-tools"],
      libraries: ["libatomic1", "libjemalloc2", "liblzf1"],
    }),
    argv: [toolPath(NAME), configFile],
    environment: { LD_LIBRARY_PATH: libraries.join(":") },
    files: [],
    secrets: { [configFile]: renderRedis(options) },
    ready: answersWith(options),
    readySeconds: 30,
  };
}

/** @returns text of a file with secrets in it */
export function renderRedis(options: ServerOptions): string {
  const { port, host = "* -::*", certificateFile, users } = options;
  return [
    MANAGED,
    `bind ${host}`,
    ...["port 0", `tls-port ${port}`, "tls-auth-clients no"],
    ...[`tls-cert-file ${certificateFile}`, `tls-key-file ${certificateFile}`],
    // Nothing is kept: messages only pass through.
    ...['save ""', "appendonly no"],
    `maxclients ${Math.max(64, users.length * 4)}`,
    `client-output-buffer-limit pubsub ${MOST_WAITING} ${MOST_WAITING} 0`,
    "tcp-keepalive 20",
    "user default off",
    ...users.map(({ node, password }) => userLine(node, password)),
    "",
  ].join("\n");
}

/** A node reads its own mailbox and writes to all, in its own name only. Channels are those of payload/forwarder/redis_link.py. */
function userLine(node: string, password: string): string {
  const [own, digest] = [mailboxWord(node), createHash("sha256").update(password).digest("hex")];
  return [
    `user ${node} on #${digest} resetchannels -@all +hello +auth +ping`,
    `(+psubscribe resetchannels &p2p:${own}:* &p2p:all:*)`,
    `(+publish resetchannels &p2p:*:${own})`,
  ].join(" ");
}
