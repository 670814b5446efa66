/**
 * A move to another zone or account replaces all of the fleet's names. This refuses a run that could not finish that.
 * Example: the zone changes in a run with `--limit`. The other hosts would not get the new names, so nothing is
 * changed.
 * Rules: docs/network/tunnels.md#names
 */

import { isInZone } from "../../../../hosts/plan/tunnelNames";
import { ConfigError } from "../../../fleet/resources/config";
import { announce } from "../../../fleet/resources/previewLog";
import { hostList } from "../../../shared/hostList";
import { type TunnelsArgs } from "../runTypes";
import { type TunnelOwnership } from "./ownership";

/** Returns whether the last run's objects are in another account, where this run does not look. */
export const changesAccount = ({ previous, settings }: TunnelsArgs): boolean =>
  previous !== null && previous.accountId !== settings.accountId;

/**
 * Checks that the move is possible, and tells the user what has to be deleted by hand in the old zone or account.
 * @throws ConfigError if hosts would lose their names without getting new ones
 */
export function checkMove(args: TunnelsArgs, { outage, survey }: TunnelOwnership): void {
  const { previous, settings, partial } = args;
  const names = Object.values(previous?.tunnels ?? {}).map(({ hostname }) => hostname);
  const isMoving = changesAccount(args) || !names.some((name) => isInZone(name, settings.zone));
  const obstacle = outage ?? (partial.isPartial ? "that takes a run on all hosts" : undefined);
  if (names.length > 0 && isMoving && obstacle !== undefined)
    throw new ConfigError(
      `p2p:cloudflare: the tunnels cannot move to another zone or account: ${obstacle}. Nothing was changed`,
    );
  const tell = (what: string): void =>
    announce(
      `p2p:cloudflare: ${what} only leave the state, and are not deleted: delete them in Cloudflare's dashboard`,
    );
  if (names.length > 0 && changesAccount(args))
    tell(
      `the Access objects and tunnels (${hostList(names, 5)}) of the former account ${previous?.accountId}`,
    );
  for (const id of survey?.former.hidden ?? [])
    tell(`the API token cannot read the former zone ${id}, so the fleet's records there`);
}
