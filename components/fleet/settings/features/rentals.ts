/** `p2p:onboarding` and `p2p:selfProvisioning` say how rented machines join the fleet. */

import * as z from "zod";
import { isMapping } from "../../../../hosts/mapping";
import { providerParts, PROVIDERS, type StartProvider } from "../../../../hosts/providers";
import { count, feature, flag, isTurnedOff, optional, orAbsent } from "../kinds";

/** Returns the schema of the inventory keys for a provider's machines. With null they do not join by themselves. */
const machines = (provider: string) =>
  z
    .preprocess(
      orAbsent,
      z.record(z.string(), z.unknown(), "a mapping of inventory keys, or {}").optional(),
    )
    .transform((keys) => keys ?? null)
    .meta({
      description: `Inventory keys for machines at ${provider}, such as \`ringrift_path\`, or \`{}\`.`,
      unset: "off",
    });

const names = Object.keys(providerParts("start")) as StartProvider[];
const machinesByProvider = Object.fromEntries(
  names.map((name) => [name, machines(PROVIDERS[name].title)]),
) as Record<StartProvider, ReturnType<typeof machines>>;

export const selfProvisioning = feature({
  ...machinesByProvider,
  generation: count(1, 999_999).meta({
    description: "Increase it to revoke every start key and every guest.",
  }),
  joinsPerHour: count(60, 10_000).meta({
    description: "How many machines each voter admits within an hour.",
  }),
  keysExpire: flag(true).meta({
    description: "`false` keeps containers' start keys valid until `generation` changes.",
  }),
});

/** Returns the generation that is written beside `enabled: false`, if it is valid. */
export function generationWhileOff(value: unknown): number | undefined {
  const generation = isMapping(value) && isTurnedOff(value) ? value["generation"] : undefined;
  return generation ? selfProvisioning.safeParse({ generation }).data?.generation : undefined;
}

export const rentalsSettings = {
  onboarding: optional(z.enum(["automatic", "manual"], "one of automatic, manual")).meta({
    description:
      "`automatic`: `fleet sync vast --write --enable` offers to pin new hosts' keys, and `up` restarts the leader so that they get work.",
    unset: "`automatic`; without forwarders, `manual`",
  }),
  selfProvisioning: selfProvisioning.meta({
    description:
      "Lets rented machines join without a run: [docs/operate/self-provisioning.md](docs/operate/self-provisioning.md).",
    unset: "off",
  }),
};
