/** Limits of a probe. Times are in milliseconds. */

/** A host that does not respond within this time counts as unreachable. */
export const DEADLINE = 10_000;

/** Total time for a host that keeps responding, such as a busy one: `p2p:probeSeconds`. */
export const MAX_PROBE_MS = 120_000;

/**
 * Limit for a TCP connection. The kernel answers however busy the host is. It leaves time for three SYNs (Linux sends
 * them after 0, 1 and 3 s, the next one only after 7 s), and for the kernel's error after 3 s without an ARP reply.
 */
export const CONNECT = 4_000;

/** Concurrent dials, and concurrent scripts. */
export const PARALLEL = 64;

/**
 * After this time a stalled host frees its slot and continues without one. Otherwise a few such hosts would delay all
 * others beyond the deadline.
 */
export const SLOT_MS = { dial: 1_500, handshake: 3_000, script: 3_000 } as const;

/**
 * Concurrent handshakes for each core of this machine. One takes about 5 ms of CPU time and several round trips: fewer
 * would leave cores idle, many more would delay each other.
 */
export const HANDSHAKES_PER_CORE = 16;

/** Pause between two dials of one gateway. */
export const GATEWAY_PAUSE = 150;

/** Pause before the second attempt if sshd disconnected at once, as it does under MaxStartups. */
export const RETRY_PAUSE = 700;

/** Limit of output in bytes; the connection to a host that sends more is closed. */
export const OUTPUT_BYTES = 3 * 1024 * 1024;
export const ERROR_BYTES = 4 * 1024;

/** Pause before the next attempt if sshd has no free session for a command, and the number of attempts. */
export const SESSION_PAUSE = 200;
export const SESSION_TRIES = 20;

/** How long an unused login stays open during a run. It is longer than the minute over which usual limits count. */
export const IDLE = 70_000;
/** How long a command waits for a login that is in use, before it makes another. That takes about as long. */
export const BUSY_LOGIN = 1_000;
/** For how long after its last answer a login is used without a check. */
export const FRESH_LOGIN = 250;
/** Unused logins that stay open at the same time. */
export const MAX_IDLE_LOGINS = 256;

/** For how long after an answer a refusal is taken for a limit, and the same for a host that is known to have one. */
export const JUST_ANSWERED = 35_000;
export const REMEMBERED = 120_000;
