/** Reads what the operator's own `ssh` knows about an address. */

import { spawnSync } from "node:child_process";
import { type HostKey, parseHostKey } from "../../../components/ssh/hostKey";
import { expandHome } from "../../../components/ssh/keyFile";
import { type Connection } from "../../../hosts/plan/types";

export const KNOWN_HOSTS = "~/.ssh/known_hosts";

export interface KnownKeys {
  readonly accepted: readonly HostKey[];
  readonly revoked: readonly HostKey[];
}

/**
 * Returns the keys that known_hosts has for an address. ssh-keygen matches patterns and hashed names as ssh does.
 * Without that program or the file, there are none.
 */
export function knownKeysOf({ host, port }: Pick<Connection, "host" | "port">): KnownKeys {
  const name = (port === 22 ? host : `[${host}]:${port}`).toLowerCase();
  const { error, stdout } = spawnSync("ssh-keygen", ["-F", name, "-f", expandHome(KNOWN_HOSTS)], {
    encoding: "utf8",
  });
  const lines = error ? [] : [...stdout.matchAll(/^[ \t]*(?:(@\S+)[ \t]+)?[^\s#@]\S*[ \t](.*)/gm)];
  const keysWith = (wanted: string | undefined): HostKey[] =>
    lines.flatMap(([, marker, key = ""]) => (marker === wanted && parseHostKey(key)) || []);
  return { accepted: keysWith(undefined), revoked: keysWith("@revoked") };
}
