/** Limits the size of the plan, which grows quickly because every host gets a list of all voters and relays. */

import { type Report } from "../finding";
import { declaredVoters } from "../plan/voters";
import { type ReadFleet } from "../unvalidated";

const MAX_ENTRIES = 2_000_000;
const MAX_CHARACTERS = 60_000_000;
/** An address with its port takes about this many characters. */
const ADDRESS_CHARACTERS = 24;

/**
 * Returns an error if the peer lists would be too large in total. For example, 2,000 hosts may have 1,000 peers each.
 */
export function checkPeerListSize(fleet: ReadFleet): Report | undefined {
  const hosts = [...fleet.hosts.values()];
  const active = hosts.filter((host) => host.status.kind === "active" && host.p2pEnabled === true);
  const relays = active.filter((host) => host.relayCapable);
  const votersAndRelays = new Set([...declaredVoters(fleet), ...relays.map((host) => host.name)]);
  const charactersPerList = [...votersAndRelays].reduce(
    (sum, name) => sum + name.length + ADDRESS_CHARACTERS,
    0,
  );
  const entries = votersAndRelays.size * active.length;
  if (entries <= MAX_ENTRIES && charactersPerList * active.length <= MAX_CHARACTERS)
    return undefined;
  return {
    code: "file-too-complex",
    path: ["hosts"],
    atKey: true,
    message: `${votersAndRelays.size} voters and relays for ${active.length} active hosts: every host gets a list of all of them, and the lists would be too large`,
    hint: "a fleet needs some five to nine voters, and a few relays",
  };
}
