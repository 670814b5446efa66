/** Rules for the variables that a team gives its daemons: `p2p:env`, `p2p:secretEnv` and a host's `p2p_env`. */

/** Every variable that the stack sets on some host, under some settings. */
const RESERVED: ReadonlySet<string> = new Set(
  `HOME LANG LOGNAME PATH USER PYTHONPATH PYTHONPYCACHEPREFIX PYTHONUNBUFFERED
   RINGRIFT_BUILD_VERSION RINGRIFT_CLUSTER_AUTH_TOKEN RINGRIFT_CLUSTER_AUTH_TOKEN_FILE
   RINGRIFT_CLUSTER_HEALING_ENABLED RINGRIFT_IS_COORDINATOR RINGRIFT_NEEDS_USERSPACE_TAILSCALE
   RINGRIFT_NODE_ID RINGRIFT_P2P_ADVERTISE_HOST RINGRIFT_P2P_ADVERTISE_PORT RINGRIFT_P2P_AUTO_UPDATE
   RINGRIFT_P2P_BOOTSTRAP_SEEDS RINGRIFT_P2P_PORT RINGRIFT_P2P_SERVICE RINGRIFT_P2P_VOTERS
   RINGRIFT_P2P_VOTER_MIN_QUORUM RINGRIFT_RAFT_ENABLED RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED
   RINGRIFT_SOCKS_PROXY RINGRIFT_TAILSCALE_SOCKS_PORT RINGRIFT_VOTER_MIN_QUORUM`.split(/\s+/),
);
const RESERVED_PREFIX = "P2P_FLEET_";

/** Linux refuses to start a program with a variable of 128 KiB. */
const MAX_VALUE_BYTES = 32_768;

export function isVariableName(name: string): boolean {
  return /^[A-Za-z_][A-Za-z0-9_]{0,254}$/.test(name) && name !== "__proto__";
}

export function isReserved(name: string): boolean {
  return RESERVED.has(name) || name.startsWith(RESERVED_PREFIX);
}

/** @returns what was expected instead of this name; undefined if a team may set it */
export function expectedName(name: string): string | undefined {
  if (!isVariableName(name))
    return "a variable name (letters, digits and _, not starting with a digit)";
  return isReserved(name) ? "a variable that the stack does not set itself" : undefined;
}

/** @returns what was expected instead of this value; undefined if a process can be given it */
export function expectedValue(value: unknown): string | undefined {
  if (typeof value === "boolean") return undefined;
  if (typeof value === "number")
    return Math.abs(value) > Number.MAX_SAFE_INTEGER ? "such a large number in quotes" : undefined;
  if (typeof value !== "string") return 'a text, a number or a boolean ("" for an empty value)';
  if (/[\0\p{Cs}]/u.test(value)) return "valid Unicode without a zero character";
  return Buffer.byteLength(value) > MAX_VALUE_BYTES
    ? `at most ${MAX_VALUE_BYTES} bytes`
    : undefined;
}
