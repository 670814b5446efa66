/** Says what a stack has to do that still has settings for the forwarders' former shared secret. Pure. */

import { type FleetSettings } from "./fleetSettings";

type Settings = Pick<FleetSettings, "sharedSecretSettings" | "lacksIdentitySecret" | "paths">;

/** What follows the commands, by the way in which the forwarders of the last run knew each other. */
const THEN = {
  off: [
    "Then run up on all hosts. Nodes lose contact during that run. Afterwards, install self-managed nodes again, and print start scripts again.",
    "To avoid the interruption, migrate with p2p-fleet 0.13.0 first: run up with p2p:identity both, and then with required.",
  ],
  both: [
    "Then run up on all hosts. It cuts off the nodes that have no certificate yet, which fleet status names. Afterwards, print start scripts again.",
  ],
  required: [],
};
const JOINED =
  "A stack can no longer join another fleet's mesh. If this one does, uninstall its hosts instead, and add them to that fleet's inventory.";

/**
 * Returns the error for such a stack, or undefined if it has none of those settings.
 * @param stackOf names the stack that keeps a setting
 */
export function sharedSecretError(
  { sharedSecretSettings: names = [], lacksIdentitySecret, paths }: Settings,
  stackOf: (setting: string) => string,
  lastMode: keyof typeof THEN,
): string | undefined {
  if (names.length === 0) return undefined;
  const keys = names.map((name) => `p2p:${name}`).join(", ");
  const secret = `  npx fleet secrets --stack ${stackOf("identitySecret")}`;
  return [
    `${keys}: forwarders no longer share a secret, because every node has a certificate. Run:`,
    ...names.map((name) => `  pulumi config rm p2p:${name} --stack ${stackOf(name)}`),
    ...(lacksIdentitySecret ? [secret] : []),
    ...(paths ? THEN[lastMode] : []),
    ...(names.includes("joinAccess") ? [JOINED] : []),
  ].join("\n");
}
