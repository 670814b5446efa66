/** Defines the names and paths on a host. The agent's `paths.py` has the same ones, and a test compares them. */

/** Files that a run writes begin with this line. */
export const MANAGED = "# Managed by p2p-fleet: edits are overwritten by the next run.";

/** This folder has all our files, except configuration and logs. */
export const BASE = "/opt/ringrift-p2p";
export const LOG_DIR = "/var/log/ringrift-p2p";

/**
 * Unit, program and job carry this name. Not `ringrift-p2p`: five older tools install a unit of that name,
 * and their `systemctl restart ringrift-p2p` must not reach ours.
 */
export const SERVICE = "ringrift-p2p-node";
export const UNIT_PATH = `/etc/systemd/system/${SERVICE}.service`;
export const LAUNCHD_LABEL = "com.ringrift.p2p-node";

export const NODE_CONF = "/etc/ringrift/node.conf";
export const NODE_ID = "/etc/ringrift/node-id";
/** The path of every token's file begins with this. */
export const CLUSTER_TOKEN = "/etc/ringrift/cluster-token-";
/** Returns a token's file. Each has its own, so that a daemon that restarts during a rotation still finds its token. */
export function clusterTokenPath(digest: string): string {
  return `${CLUSTER_TOKEN}${digest.replace(/[^0-9a-z]/g, "").slice(0, 8)}`;
}

/** The path of every file with secret variables (`p2p:secretEnv`) begins with this. */
export const SECRET_ENV = "/etc/ringrift/secret-env-";
/** Returns the file of a set of variables. Each has its own, so that a rollback finds the one of its release. */
export function secretEnvPath(digest: string): string {
  return `${SECRET_ENV}${digest.slice(0, 8)}`;
}

/** This file describes the current release. */
export const RELEASE_FILE = `${BASE}/current/release.json`;
/** This interpreter runs the daemon. */
export const VENV_PYTHON = `${BASE}/venv/bin/python`;
/**
 * This folder is first on the PATH of a daemon with a forwarder. Its `tailscale` always fails, so that the daemon does
 * not use the tailnet.
 */
// payload/agent/guards/guards.py knows a node with a forwarder by this folder.
export const NO_TAILSCALE = `${BASE}/no-tailscale`;

/** Both the tool and its support service have this name. */
export const TAILSCALED = "tailscaled";

/** Returns the link to the installed version of a tool. */
export function toolPath(name: string): string {
  return `${BASE}/bin/${name}`;
}

/** Returns the name of a support service's unit or program. */
export function supportName(name: string): string {
  return `ringrift-p2p-${name}`;
}

/** Makes a command of the team that begins with `python` run on the daemon's interpreter. */
export const withDaemonPython = (command: readonly string[]): string[] =>
  command.map((word, at) => (at === 0 && /^python3?$/.test(word) ? VENV_PYTHON : word));

/** This folder has the stand-ins for the providers' commands. */
export const STAND_INS = `${BASE}/no-providers`;
