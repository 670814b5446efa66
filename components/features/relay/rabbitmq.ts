/** A RabbitMQ server as a relay: its configuration, and the definitions with a user for each node. Pure. */

import { createHash } from "node:crypto";
import { BASE, MANAGED } from "../../host/names";
import { readSource } from "../../host/sources";
import {
  answersWith,
  debianTool,
  LARGEST,
  mailboxWord,
  type Program,
  programFile,
  type ProgramOptions,
  rootOf,
  type ServerOptions,
} from "./program";

const NAME = "rabbitmq-server";
const FOLDER = `${BASE}/relay-rabbitmq`;
const DATA = `${FOLDER}/data`;
const START = `${FOLDER}/start`;
/** The loopback ports at which RabbitMQ's parts find each other, and talk. */
const [NAMES_PORT, PARTS_PORT] = [18_776, 18_777];
/** Parts of Erlang that the package needs. */
const ERLANG = [
  "base",
  "asn1",
  "crypto",
  "eldap",
  "ftp",
  "inets",
  "mnesia",
  "os-mon",
  "parsetools",
  "public-key",
  "runtime-tools",
  "snmp",
  "ssl",
  "syntax-tools",
  "tftp",
  "tools",
  "xmerl",
].map((part) => `erlang-${part}`);

/** @param mirror Debian mirror; null: the host's own package sources */
export function rabbitProgram(
  version: string,
  mirror: string | null,
  options: ProgramOptions,
): Program {
  const { configFile, owner, users } = options;
  const definitionsFile = configFile.replace(/[^/]*$/, "relay-definitions.json");
  return {
    tool: debianTool(NAME, {
      version,
      mirror,
      packages: [NAME],
      libraries: ERLANG,
      member: "usr/lib/rabbitmq/bin/rabbitmq-server",
    }),
    argv: [START, rootOf(NAME, version), definitionsFile],
    environment: {
      HOME: DATA,
      RABBITMQ_CONFIG_FILE: configFile,
      RABBITMQ_DIST_PORT: String(PARTS_PORT),
      ERL_EPMD_PORT: String(NAMES_PORT),
    },
    files: [
      programFile(START, readSource("components/features/relay/rabbitmq.sh")),
      // Creates the folder that it writes to, because it may not run as root.
      programFile(`${DATA}/README`, "What RabbitMQ writes while it runs.\n", "0644", owner),
    ],
    secrets: { [configFile]: renderRabbit(options, definitionsFile) },
    users: { [definitionsFile]: renderDefinitions(users) },
    ready: answersWith(options),
    readySeconds: 180,
  };
}

/** @param definitionsFile path on the host of what `renderDefinitions` returns */
export function renderRabbit(
  options: Omit<ServerOptions, "users">,
  definitionsFile: string,
): string {
  const { port, host, certificateFile } = options;
  return [
    MANAGED,
    "listeners.tcp = none",
    host === undefined ? `listeners.ssl.default = ${port}` : `listeners.ssl.1 = ${host}:${port}`,
    `ssl_options.certfile = ${certificateFile}`,
    `ssl_options.keyfile = ${certificateFile}`,
    "ssl_options.verify = verify_none",
    "ssl_options.fail_if_no_peer_cert = false",
    `load_definitions = ${definitionsFile}`,
    "heartbeat = 20",
    `max_message_size = ${LARGEST}`,
    "vm_memory_high_watermark.absolute = 512MB",
    "disk_free_limit.absolute = 50MB",
    "log.file = false",
    "log.console = true",
    "log.console.level = warning",
    "",
  ].join("\n");
}

/** @returns text of a file with secrets in it */
export function renderDefinitions(users: ServerOptions["users"]): string {
  return JSON.stringify({
    vhosts: [{ name: "/" }],
    users: users.map(({ node, password }) => ({
      name: node,
      password_hash: passwordHash(node, password),
      tags: "",
      hashing_algorithm: "rabbit_password_hashing_sha256",
    })),
    permissions: users.map(({ node }) => ({ user: node, vhost: "/", ...permissionsOf(node) })),
    topic_permissions: users.map(({ node }) => ({
      user: node,
      vhost: "/",
      exchange: "p2p.nodes",
      read: `^(${mailboxWord(node)}|all)\\.[*]$`,
      write: `^[^.]+\\.${mailboxWord(node)}$`,
    })),
  });
}

/**
 * Returns a node's permissions: it reads its own mailbox and writes to all, in its own name only. Queues, exchange and
 * routing keys are those of payload/forwarder/relay/rabbitmq_link.py.
 */
function permissionsOf(node: string) {
  const own = `^p2p\\.(nodes|${mailboxWord(node)})$`;
  return { configure: own, read: own, write: own };
}

/** Hashes a password in RabbitMQ's form: four bytes of salt, then SHA-256 of salt and password. */
function passwordHash(node: string, password: string): string {
  const salt = createHash("sha256").update(`${node} ${password}`).digest().subarray(0, 4);
  const digest = createHash("sha256").update(salt).update(password).digest();
  return Buffer.concat([salt, digest]).toString("base64");
}
