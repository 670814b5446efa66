/**
 * Protects a running fleet from a new stack with the same fleet ID and secret but other hosts, as when settings were
 * copied.
 */

import { entryHostname, tunnelHostname } from "../../../hosts/plan/tunnelNames";
import { copiedSettingsText } from "../../fleet/membership/owner";
import { ALLOW_CUT_OFF, isSet } from "../../fleet/overrides";
import { ConfigError } from "../../fleet/resources/config";
import { isConnected } from "./kept";
import { type TunnelOwnership } from "./ownership";
import { type TunnelsArgs } from "./types";

/**
 * Stops such a stack's first run, which would adopt the running fleet's Access applications and replace their service
 * token.
 * @throws ConfigError if connected tunnels have this stack's mark, and belong to no host of its inventory
 */
export function guardFirstTunnelRun(args: TunnelsArgs, ownership: TunnelOwnership): void {
  const { previous, plan, settings, others } = args;
  const hasTunnels = Object.keys(previous?.tunnels ?? {}).length > 0;
  const usesAccessOfVoters = others?.accessToken !== undefined;
  if (hasTunnels || usesAccessOfVoters || isSet(ALLOW_CUT_OFF)) return;
  const expected = [
    entryHostname(settings),
    ...ownership.wanted().map(({ hostname }) => hostname),
    ...[...plan.hosts.keys()].map((name) => tunnelHostname(name, null, settings)),
  ];
  const { survey } = ownership;
  const isInUse = (hostname: string) =>
    survey?.tunnels.some(({ id, name }) => name === hostname && isConnected(id, survey));
  const strangers = ownership
    .publishedNames()
    .filter((name) => !expected.includes(name) && isInUse(name));
  if (strangers.length > 0)
    throw new ConfigError(
      `p2p:cloudflare: ${copiedSettingsText("would take access from", strangers)}`,
    );
}
