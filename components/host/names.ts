/** Names and paths on a host. The agent's `paths.py` has the same ones; a test compares them. */

/** First line of files that a run writes. */
export const MANAGED = "# Managed by p2p-fleet: edits are overwritten by the next run.";

/** Our files, except configuration and logs. */
export const BASE = "/opt/ringrift-p2p";
export const LOG_DIR = "/var/log/ringrift-p2p";
/** What each phase did on the host. */
export const AGENT_LOG = `${LOG_DIR}/agent.log`;

/**
 * Unit, program and job carry this name. Not `ringrift-p2p`: five older tools install a unit of that name,
 * and their `systemctl restart ringrift-p2p` must not reach ours.
 */
export const SERVICE = "ringrift-p2p-node";
export const UNIT_PATH = `/etc/systemd/system/${SERVICE}.service`;
export const LAUNCHD_LABEL = "com.ringrift.p2p-node";

export const NODE_CONF = "/etc/ringrift/node.conf";
export const NODE_ID = "/etc/ringrift/node-id";
/** Beginning of every token file's path. */
export const CLUSTER_TOKEN = "/etc/ringrift/cluster-token-";
/** Each token has its own file, so that a daemon that restarts during a rotation still finds its token. */
export function clusterTokenPath(digest: string): string {
  return `${CLUSTER_TOKEN}${digest.replace(/[^0-9a-z]/g, "").slice(0, 8)}`;
}

/** Beginning of the path of every file with secret variables (`p2p:secretEnv`). */
export const SECRET_ENV = "/etc/ringrift/secret-env-";
/** Each set of variables has its own file, so that a rollback finds the one of its release. */
export function secretEnvPath(digest: string): string {
  return `${SECRET_ENV}${digest.slice(0, 8)}`;
}

/** Folder of the current release. */
export const RELEASE_FILE = `${BASE}/current/release.json`;
/** The venv whose interpreter runs the daemon. */
export const VENV_PYTHON = `${BASE}/venv/bin/python`;
/** First on the PATH of a daemon with a forwarder: its `tailscale` always fails, so that the daemon does not use the tailnet. */
export const NO_TAILSCALE = `${BASE}/no-tailscale`;
/** What the supervisor starts: reads `release.json` beside it and execs the daemon. */
export const LAUNCHER = `${BASE}/current/run`;

/** Tool and support service. */
export const TAILSCALED = "tailscaled";

/** Link to the installed version of a tool. */
export function toolPath(name: string): string {
  return `${BASE}/bin/${name}`;
}

/** Unit or program of a support service. */
export function supportName(name: string): string {
  return `ringrift-p2p-${name}`;
}
