/** Decides a run's mode of `p2p:identity`, and derives its root certificates from `p2p:identitySecret`. */

import * as pulumi from "@pulumi/pulumi";
import { ConfigError } from "../../../fleet/resources/config";
import { textOf } from "../../../fleet/resources/secretText";
import { wasDeployed } from "../../../fleet/run/dropped";
import { type RunStart } from "../../../fleet/run/hooks";
import { type ActiveMode } from "../../../fleet/state/identity";
import { type Authority, authorityOf } from "../certificates";
import { linesOfFleet, whyUnusableSecret } from "../keys";
import { decideMode } from "../mode";

export interface Authorities {
  readonly mode: ActiveMode;
  /** The first one issues the nodes' certificates. A second one is trusted too while the root is replaced. */
  readonly authorities: readonly [Authority, ...Authority[]];
}

type Start = Pick<RunStart, "config" | "previous">;

const opened = new WeakMap<Start["config"], Promise<Authorities | { readonly mode: "off" }>>();

/**
 * Returns the run's mode and roots. Several features ask; the first call prints the notes about the mode.
 * @throws ConfigError if the secret cannot be used, or has gone
 */
export function openAuthorities(start: Start): Promise<Authorities | { readonly mode: "off" }> {
  const known = opened.get(start.config) ?? open(start);
  opened.set(start.config, known);
  return known;
}

async function open({ config, previous }: Start): Promise<Authorities | { readonly mode: "off" }> {
  const { identitySecret, fleetSecret } = config;
  const decision = decideMode(config.identity, {
    hasIdentitySecret: identitySecret !== undefined,
    hasFleetSecret: fleetSecret !== undefined,
    hasPaths: config.paths !== null,
    last: previous.identity?.mode,
    hasHosts: Object.values(previous.hosts).some(wasDeployed),
  });
  if ("error" in decision) throw new ConfigError(decision.error);
  if (decision.note !== undefined) void pulumi.log.info(decision.note);
  if (decision.mode === "off" || !identitySecret) return { mode: "off" };
  const text = await textOf(identitySecret);
  const why = whyUnusableSecret(text, fleetSecret && (await textOf(fleetSecret)));
  if (why !== undefined)
    throw new ConfigError(`p2p:identitySecret: ${why}. Make one with openssl rand -hex 32`);
  const [first = "", ...others] = linesOfFleet(text, config.fleetId);
  const authorities = await Promise.all([authorityOf(first), ...others.map(authorityOf)]);
  return { mode: decision.mode, authorities };
}
