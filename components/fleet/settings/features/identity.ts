/** `p2p:identity` gives every node a certificate and a role, instead of one shared secret. */

import * as z from "zod";
import { optional } from "../kinds";

export const IDENTITY_MODES = ["off", "both", "required"] as const;
export type IdentityMode = (typeof IDENTITY_MODES)[number];

/** YAML reads a bare `off` as false. */
const mode = z.preprocess(
  (value) => (value === false || value === "false" ? "off" : value),
  z.enum(IDENTITY_MODES, `one of ${IDENTITY_MODES.join(", ")}`),
);

export const identitySettings = {
  identity: optional(mode).meta({
    description:
      "How forwarders authenticate each other. `off`: with `p2p:fleetSecret`; `required`: with a certificate for each node; `both`: with either, during a migration ([docs/security/identity.md](docs/security/identity.md)).",
    unset:
      "`off` without `p2p:identitySecret`; with it, `required` for a new stack and `both` for an existing one",
  }),
};

export interface IdentityConditions {
  readonly hasIdentitySecret: boolean;
  readonly hasFleetSecret: boolean;
  readonly hasPaths: boolean;
}

/** Returns a sentence for each thing that the mode needs and the stack lacks. */
export function missingForIdentity(
  given: IdentityMode | null,
  conditions: IdentityConditions,
): string[] {
  if (given !== "both" || !conditions.hasPaths) return [];
  const key = `p2p:identity ${given}`;
  if (!conditions.hasIdentitySecret)
    return [`${key}: needs p2p:identitySecret, from which the nodes' certificates are derived`];
  return !conditions.hasFleetSecret
    ? [`${key}: needs p2p:fleetSecret too; a fleet that never had one can start at required`]
    : [];
}
