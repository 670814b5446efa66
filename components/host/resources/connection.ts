/** The connection of a remote.Command. */

import type * as command from "@pulumi/command";
import { type Connection, type Jump } from "../../../hosts/plan/types";
import { agentWithKey } from "./sshAgent";

/** Time limit for one dial in seconds. Short, because the probe has just reached the host. */
const DIAL_SECONDS = 10;
/** Retries after a failed dial. Few, because refused logins are retried too. */
const DIAL_ERRORS = 2;

function credentials(keyPath: string | null) {
  const agent = keyPath === null ? process.env["SSH_AUTH_SOCK"] : agentWithKey(keyPath);
  return agent === undefined ? {} : { agentSocketPath: agent };
}

function proxyOf(jump: Jump | null) {
  if (jump === null) return {};
  const { host, port, user, keyPath, hostKey } = jump;
  const pinned = hostKey === null ? {} : { hostKey };
  const limits = { dialErrorLimit: DIAL_ERRORS, perDialTimeout: DIAL_SECONDS };
  return { proxy: { host, port, user, ...credentials(keyPath), ...pinned, ...limits } };
}

export function connectionInputs(
  connection: Connection,
): command.types.input.remote.ConnectionArgs {
  const { host, port, user, keyPath, hostKey, jump } = connection;
  return {
    host,
    port,
    user,
    ...credentials(keyPath),
    ...(hostKey === null ? {} : { hostKey }),
    ...proxyOf(jump),
    dialErrorLimit: DIAL_ERRORS,
    perDialTimeout: DIAL_SECONDS,
  };
}
