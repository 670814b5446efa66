/** Derives a run's root certificates from `p2p:identitySecret`. */

import { ConfigError } from "../../../fleet/resources/config";
import { textOf } from "../../../fleet/resources/secretText";
import { type RunStart } from "../../../fleet/run/hooks";
import { type Authority, authorityOf } from "../certificates";
import { linesOfFleet, whyUnusableSecret } from "../keys";

export interface Authorities {
  /** The first one issues the nodes' certificates. A second one is trusted too while the root is replaced. */
  readonly authorities: readonly [Authority, ...Authority[]];
}

type Config = RunStart["config"];

const opened = new WeakMap<Config, Promise<Authorities | undefined>>();

/**
 * Returns the run's roots, or undefined without forwarders. Several features ask, and they are derived once.
 * @throws ConfigError if the secret cannot be used
 */
export function openAuthorities({
  config,
}: Pick<RunStart, "config">): Promise<Authorities | undefined> {
  const known = opened.get(config) ?? open(config);
  opened.set(config, known);
  return known;
}

async function open({ paths, identitySecret, fleetId }: Config): Promise<Authorities | undefined> {
  if (!paths || !identitySecret) return undefined;
  const text = await textOf(identitySecret);
  const why = whyUnusableSecret(text);
  if (why !== undefined)
    throw new ConfigError(`p2p:identitySecret: ${why}. Make one with openssl rand -hex 32`);
  const [first = "", ...others] = linesOfFleet(text, fleetId);
  const authorities = await Promise.all([authorityOf(first), ...others.map(authorityOf)]);
  return { authorities };
}
