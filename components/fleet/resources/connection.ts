/** The connection of a remote.Command. */

import type * as command from "@pulumi/command";
import { type Connection, type Jump } from "../../../hosts/plan/types";
import { shortDigest } from "../../host/digest";
import { agentFor } from "../../ssh/keyAgent";

type ConnectionArgs = command.types.input.remote.ConnectionArgs;

/** Time limit for one dial in seconds. Short, because the probe has just reached the host. */
const DIAL_SECONDS = 10;
/** Retries after a failed dial. Few, because refused logins are retried too. */
const DIAL_ERRORS = 2;

function hop({ host, port, user, hostKey }: Connection | Jump) {
  return { host, port, user, ...(hostKey === null ? {} : { hostKey }) };
}

/** For previews and policies. It has no credentials, because the plugin does not dial. */
export function connectionInputs(connection: Connection): ConnectionArgs {
  return { ...hop(connection), ...(connection.jump ? { proxy: hop(connection.jump) } : {}) };
}

/** For a command that the plugin runs. */
export async function pluginConnection(connection: Connection): Promise<ConnectionArgs> {
  const { jump } = connection;
  return { ...(await dialled(connection)), ...(jump ? { proxy: await dialled(jump) } : {}) };
}

async function dialled(target: Connection | Jump): Promise<ConnectionArgs> {
  const agentSocketPath = await agentFor(target.keyPath, shortDigest(target.keyPath ?? ""));
  return {
    ...hop(target),
    agentSocketPath,
    dialErrorLimit: DIAL_ERRORS,
    perDialTimeout: DIAL_SECONDS,
  };
}
