/** The variables that keep RingRift's training loop from changing the fleet. */

/** An interval in seconds that never ends. The loop counts one of them from 1970. */
const NEVER = "9999999999";

/** What each variable keeps the loop from doing, with the value that does so. */
export const LOOP_GUARDS = {
  "replace the daemon": {
    // On a host behind NAT the two limits below do not count, so the check must not run at all.
    RINGRIFT_P2P_RECOVERY_INTERVAL: NEVER,
    RINGRIFT_P2P_MAX_FAILURES: "1000000",
    RINGRIFT_P2P_ISOLATION_ENABLED: "0",
  },
  "restart other hosts' daemons": { RINGRIFT_CLUSTER_P2P_RECOVERY_INTERVAL: NEVER },
  // The loop reads the switch, but only the interval has an effect.
  "reboot rented machines": {
    RINGRIFT_NODE_RECOVERY_ENABLED: "0",
    RINGRIFT_NODE_RECOVERY_INTERVAL: NEVER,
  },
  "destroy Vast.ai machines that it cannot query": { VAST_IDLE_ENABLED: "false" },
} as const satisfies Record<string, Record<string, string>>;
