/**
 * The connection of a remote.Command, for previews and policies. It has no credentials: the program dials the host, not
 * the plugin.
 */

import type * as command from "@pulumi/command";
import { type Connection, type Jump } from "../../../hosts/plan/types";

function hop({ host, port, user, hostKey }: Connection | Jump) {
  return { host, port, user, ...(hostKey === null ? {} : { hostKey }) };
}

export function connectionInputs(
  connection: Connection,
): command.types.input.remote.ConnectionArgs {
  return { ...hop(connection), ...(connection.jump ? { proxy: hop(connection.jump) } : {}) };
}
