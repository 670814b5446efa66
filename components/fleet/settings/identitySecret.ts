/** Says what a stack has to do that needs `p2p:identitySecret` and lacks it. Pure. */

import { commandLine } from "../next/commandLine";
import { type FleetSettings } from "./fleetSettings";

export const NO_IDENTITY_SECRET =
  "p2p:identitySecret is not set, and the forwarders need it for each node's certificate";

/**
 * Returns the error for such a stack.
 * @param stack the stack that has to keep the secret
 * @param hadCertificates true if hosts have certificates from a secret that has gone
 */
export function missingIdentitySecret(stack: string, hadCertificates: boolean): string {
  if (hadCertificates)
    return [
      "p2p:identitySecret is gone, but the hosts have certificates from it. Restore it, such as from the history of the stack's file.",
      `If it is lost, set a new one, and run up on all hosts: openssl rand -hex 32 | pulumi config set --secret p2p:identitySecret --stack ${stack}`,
      "Nodes lose contact during that run. Start scripts have to be printed again, and self-managed nodes installed again.",
    ].join("\n");
  return [
    `${NO_IDENTITY_SECRET}. Make it with: ${commandLine({ stack }, "secrets")}`,
    "Daemons that run without a forwarder then restart once. To do without forwarders, as during a takeover, set p2p:paths.enabled to false.",
  ].join("\n");
}

/** Returns the settings without the forwarders and all that runs on them. Only these can be used without the secret. */
export function withoutForwarders<T extends FleetSettings>(settings: T): T {
  const off = { paths: null, relay: null, standby: null, selfProvisioning: null };
  return { ...settings, ...off };
}
