/** A NATS server as a relay: its configuration, with a user for each node. Pure. */

import { basename } from "node:path";
import { type NatsArchive } from "../../fleet/settings/features/relay";
import { BASE, MANAGED, toolPath, VENV_PYTHON } from "../../host/names";
import { downloadUrl, MACHINES } from "../../host/pinnedPrograms";
import { readSource } from "../../host/sources";
import { type Tool, type ToolSource } from "../../host/spec";
import {
  LARGEST,
  mailboxWord,
  MAX_WAITING_BYTES,
  type Program,
  programFile,
  type ProgramOptions,
  type ServerOptions,
} from "./program";

const START = `${BASE}/relay-nats/start`;

/** @param mirror base URL that stands for the vendor's; null: the vendor's own */
export function natsProgram(
  archive: NatsArchive,
  mirror: string | null,
  options: ProgramOptions,
): Program {
  const { port, configFile, users } = options;
  const usersFile = configFile.replace(/[^/]*$/, "relay-nats-users.conf");
  // It speaks first.
  const greets = `import socket; socket.create_connection(("127.0.0.1", ${port}), 3).recv(4) == b"INFO" or exit(1)`;
  return {
    tool: natsTool(archive, mirror),
    environment: {},
    files: [programFile(START, readSource("components/features/relay/nats.sh"))],
    argv: [START, toolPath("nats-server"), configFile, usersFile],
    secrets: { [configFile]: renderNats(options, basename(usersFile)) },
    users: { [usersFile]: renderNatsUsers(users) },
    ready: { argv: [VENV_PYTHON, "-IBc", greets] },
    readySeconds: 30,
  };
}

function natsTool({ version, sha256 }: NatsArchive, mirror: string | null): Tool {
  const source = (machine: keyof typeof MACHINES): Record<string, ToolSource> => {
    const digest = sha256[machine];
    const folder = `nats-server-v${version}-linux-${MACHINES[machine]}`;
    const url = downloadUrl("nats", version, MACHINES[machine], mirror);
    return digest === null
      ? {}
      : { [machine]: { url, sha256: digest, member: `${folder}/nats-server` } };
  };
  return { name: "nats-server", version, sources: { ...source("x86_64"), ...source("aarch64") } };
}

/** @param usersFile name of the file beside it that has what `renderNatsUsers` returns */
export function renderNats(options: Omit<ServerOptions, "users">, usersFile: string): string {
  const { port, host = "0.0.0.0", certificateFile } = options;
  const quote = JSON.stringify;
  return [
    MANAGED,
    `listen: "${host}:${port}"`,
    `max_payload: ${LARGEST}`,
    `max_pending: ${MAX_WAITING_BYTES}`,
    "max_subscriptions: 8",
    'ping_interval: "10s"',
    "ping_max: 2",
    `tls { cert_file: ${quote(certificateFile)}, key_file: ${quote(certificateFile)}, timeout: 5 }`,
    `include ./${usersFile}`,
    "",
  ].join("\n");
}

/** @returns text of a file with secrets in it */
export function renderNatsUsers(users: ServerOptions["users"]): string {
  return [
    MANAGED,
    `max_connections: ${Math.max(64, users.length * 4)}`,
    "authorization {",
    "  timeout: 10",
    "  users: [",
    ...users.map(({ node, password }) => `    ${userLine(node, password)}`),
    "  ]",
    "}",
    "",
  ].join("\n");
}

/**
 * Returns a node's user, who reads its own mailbox and writes to all, in its own name only. Subjects are those of
 * payload/forwarder/relay/nats_link.py.
 */
function userLine(node: string, password: string): string {
  const own = mailboxWord(node);
  const readable = [`p2p.${own}.*`, "p2p.all.*", `_INBOX.${own}.>`];
  const permissions = `permissions: { publish: ["p2p.*.${own}"], subscribe: ${JSON.stringify(readable)} }`;
  return `{ user: ${JSON.stringify(node)}, password: ${JSON.stringify(password)}, ${permissions} }`;
}
