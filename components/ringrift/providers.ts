/** The commands and keys with which RingRift's daemon and training loop create, stop and destroy machines. */

/** The variable with each provider's key. payload/agent/release/provider_access.py has the same list. */
export const PROVIDER_KEYS = [
  "HCLOUD_TOKEN",
  "LAMBDA_API_KEY",
  "RUNPOD_API_KEY",
  "VAST_API_KEY",
  "VULTR_API_KEY",
] as const;

export type ProviderKey = (typeof PROVIDER_KEYS)[number];

/**
 * Each provider's command, with the key that gives it back. Lambda is called over HTTP only. No key gives `aws` back,
 * because teams pass that one for their backups.
 */
export const PROVIDER_COMMANDS: Readonly<Record<string, ProviderKey | null>> = {
  aws: null,
  hcloud: "HCLOUD_TOKEN",
  runpodctl: "RUNPOD_API_KEY",
  vastai: "VAST_API_KEY",
  "vultr-cli": "VULTR_API_KEY",
};

/** The daemon fills an unset key from `.env.local`, and tries to rent with any key that is not empty. */
export const NO_KEY_FOR_DAEMON = "";

/** In place of an empty key, the loop reads a file in the home folder. So its keys have to be invalid. */
export const NO_KEY_FOR_LOOP = "withheld-by-p2p-fleet";
