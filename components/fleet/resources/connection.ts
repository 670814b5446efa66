/** Builds the `connection` input of a remote.Command. */

import type * as command from "@pulumi/command";
import { type Connection, type Jump } from "../../../hosts/plan/types";
import { shortDigest } from "../../host/digest";
import { agentFor } from "../../ssh/keyAgent";

type ConnectionArgs = command.types.input.remote.ConnectionArgs;

/** One dial may take this many seconds. The limit is short, because the probe has just reached the host. */
const DIAL_SECONDS = 10;
/** A failed dial is retried only this often, because the plugin also retries refused logins. */
const DIAL_ERRORS = 2;

function hop({ host, port, user, hostKey }: Connection | Jump) {
  return { host, port, user, ...(hostKey === null ? {} : { hostKey }) };
}

/** Returns the connection that previews and policies see. The plugin does not run such a command, so it needs no credentials. */
export function connectionInputs(connection: Connection): ConnectionArgs {
  return { ...hop(connection), ...(connection.jump ? { proxy: hop(connection.jump) } : {}) };
}

/** Returns the connection, with an SSH agent for its key, for a command that the plugin runs itself. */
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
