/** Decides which random secrets a stack gets. Pure. */

import { readSettings } from "../../../components/fleet/settings/fleetSettings";
import { type SecretName } from "../../../components/fleet/settings/secrets";

/** These secrets can be random, because nobody outside the stack has to know their values. */
const RANDOM: readonly SecretName[] = ["identitySecret", "cloudflareSecret", "relaySecret"];

export interface SecretNeeds {
  readonly create: readonly SecretName[];
  /** The stack has these already. */
  readonly keep: readonly SecretName[];
}

/**
 * Returns the secrets to create and to keep.
 * @param values the stack's settings, by name without `p2p:`
 */
export function needsOf(values: ReadonlyMap<string, string>): SecretNeeds {
  const keep = RANDOM.filter((name) => values.has(name));
  const read = (added: readonly SecretName[]) =>
    readSettings({ names: [...values.keys(), ...added], get: (name) => values.get(name) });
  const faults = (added: readonly SecretName[]): string[] => {
    const { mistakes, missing } = read(added);
    return [...mistakes, ...missing];
  };
  const isRequired = (name: SecretName): boolean =>
    faults([]).some((fault) => !faults([name]).includes(fault));
  const { settings } = read([]);
  // Such a stack takes its secrets from the one with the voters.
  if (settings.shard?.voters) return { create: [], keep };

  const create = RANDOM.filter(
    (name) =>
      !values.has(name) &&
      (isRequired(name) || (name === "identitySecret" && settings.lacksIdentitySecret)),
  );
  return { create, keep };
}
