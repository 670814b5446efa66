/** A Redis server as a relay: its configuration, with a user for each node. Pure. */

import { createHash } from "node:crypto";
import { BASE, MANAGED, toolPath } from "../../host/names";
import { readSource } from "../../host/sources";
import {
  answersWith,
  debianTool,
  mailboxWord,
  MAX_WAITING_BYTES,
  type Program,
  programFile,
  type ProgramOptions,
  rootOf,
  type ServerOptions,
} from "./program";

const NAME = "redis-server";
const START = `${BASE}/relay-redis/start`;
/** The limit of connections for a server whose number of users may change while it runs. */
const MAX_CLIENTS = 4096;

/**
 * Returns a Redis server that takes a new list of users without a restart.
 * @param mirror Debian mirror; null: the host's own package sources
 * @param adminPassword of the user that applies the changes
 */
export function redisProgram(
  version: string,
  mirror: string | null,
  options: ProgramOptions,
  adminPassword: string,
): Program {
  const { configFile, users } = options;
  const usersFile = configFile.replace(/[^/]*$/, "relay-redis-users.conf");
  const client = `${rootOf(NAME, version)}/usr/bin/redis-cli`;
  const admin = `user p2p:admin on >${adminPassword} -@all +auth +ping +acl|setuser +acl|deluser`;
  const config = renderRedis({ ...options, users: [] }, MAX_CLIENTS);
  const lines = users.map(({ node, password }) => userLine(node, password));
  const libraries = ["x86_64", "aarch64"].map(
    (machine) => `${rootOf(NAME, version)}/usr/lib/${machine}-linux-gnu`,
  );
  return {
    tool: debianTool(NAME, {
      version,
      mirror,
      member: "usr/bin/redis-server",
      packages: ["redis-server", "redis-tools"],
      libraries: ["libatomic1", "libjemalloc2", "liblzf1"],
    }),
    argv: [START, toolPath(NAME), client, configFile, usersFile],
    environment: { LD_LIBRARY_PATH: libraries.join(":") },
    files: [programFile(START, readSource("components/features/relay/redis.sh"))],
    secrets: { [configFile]: `${config}${admin}\ninclude ${usersFile}\n` },
    users: { [usersFile]: [MANAGED, ...lines, ""].join("\n") },
    ready: answersWith(options),
    readySeconds: 30,
  };
}

/** @returns text of a file with secrets in it */
export function renderRedis(
  options: ServerOptions,
  maxClients = Math.max(64, options.users.length * 4),
): string {
  const { port, host = "* -::*", certificateFile, users } = options;
  return [
    MANAGED,
    `bind ${host}`,
    "port 0",
    `tls-port ${port}`,
    "tls-auth-clients no",
    `tls-cert-file ${certificateFile}`,
    `tls-key-file ${certificateFile}`,
    // Nothing is kept: messages only pass through.
    'save ""',
    "appendonly no",
    `maxclients ${maxClients}`,
    `client-output-buffer-limit pubsub ${MAX_WAITING_BYTES} ${MAX_WAITING_BYTES} 0`,
    "tcp-keepalive 20",
    "user default off",
    ...users.map(({ node, password }) => userLine(node, password)),
    "",
  ].join("\n");
}

/**
 * Returns a node's user, who reads its own mailbox and writes to all, in its own name only. Channels are those of
 * payload/forwarder/relay/redis_link.py.
 */
function userLine(node: string, password: string): string {
  const [own, digest] = [mailboxWord(node), createHash("sha256").update(password).digest("hex")];
  return [
    `user ${node} on #${digest} resetchannels -@all +hello +auth +ping`,
    `(+psubscribe resetchannels &p2p:${own}:* &p2p:all:*)`,
    `(+publish resetchannels &p2p:*:${own})`,
  ].join(" ");
}
