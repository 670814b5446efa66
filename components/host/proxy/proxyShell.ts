/** Sets the proxy for a host that has no Python yet, and so no agent to set it. */

import { singleQuoted } from "../../../hosts/shellWord";
import { type RemoteScript } from "../remoteText";
import { type ProxyRequest } from "./proxy";

/** Becomes root first, because sudo drops variables. The first line of stdin is run there, so it is on no command line. */
const RUN_FIRST_LINE = `exec sh -c 'set --; [ "$(id -u)" = 0 ] || ! sudo -n true 2>/dev/null || set -- sudo -n; exec "$@" sh -c "read -r line; eval \\"\\$line\\""'`;

/** Reads the system's proxy variables, as a simpler form of payload/agent/network/system_proxy.py. */
const FROM_FILES = String.raw`for one in $(sed -n -E "s/^(export[[:blank:]]+)?((https?|no)_proxy)=[\"']?([^\"' \$][^\"'[:space:]]*).*/\2=\4/p" /etc/profile.d/*.sh /etc/environment 2>/dev/null | sed 's/;$//'); do export "$one"; done`;

/**
 * Wraps a script so that it runs with the proxy's variables.
 * @param fleet the addresses of the fleet's hosts, which bypass the proxy
 */
export function withProxy(
  script: RemoteScript,
  proxy: ProxyRequest | undefined,
  fleet: readonly string[] = [],
): RemoteScript {
  const { use = "system", noProxy = [], login } = proxy ?? {};
  const words = login && [login.user, login.password].map(encodeURIComponent).join(":");
  const url = singleQuoted(words ? use.replace("://", () => `://${words}@`) : use);
  const exceptions = singleQuoted(
    ["localhost", "127.0.0.1", "::1", ...noProxy, ...fleet].join(","),
  );
  const lines = [
    FROM_FILES,
    ...(use === "none" ? ["unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY"] : []),
    ...(use.includes("://") ? [`export http_proxy=${url} https_proxy=${url}`] : []),
    `export no_proxy=${exceptions}"\${no_proxy:+,$no_proxy}"`,
    script.command,
  ];
  return { command: RUN_FIRST_LINE, stdin: `${lines.join("; ")}\n${script.stdin}` };
}
