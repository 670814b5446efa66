/** Validates the environment variables that users give their daemons in `p2p:env`, `p2p:secretEnv` and `p2p_env`. */

/** Users cannot set these variables, because the stack may set them itself. */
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

/** This limit stays well below 128 KiB, the size of a variable at which Linux refuses to start a program. */
const MAX_VALUE_BYTES = 32_768;

export function isVariableName(name: string): boolean {
  return /^[A-Za-z_][A-Za-z0-9_]{0,254}$/.test(name) && name !== "__proto__";
}

export function isReserved(name: string): boolean {
  return RESERVED.has(name) || name.startsWith(RESERVED_PREFIX);
}

/**
 * Checks a variable's name. Returns undefined if it is allowed, or else the text that follows "expected" in the error.
 */
export function expectedName(name: string): string | undefined {
  if (!isVariableName(name))
    return "a variable name (letters, digits and _, not starting with a digit)";
  return isReserved(name) ? "a variable that the stack does not set itself" : undefined;
}

/**
 * Checks a variable's value. Returns undefined if it is allowed, or else the text that follows "expected" in the error.
 */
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
