/** Limits the plan's size: every host gets a list of all voters and relays. */

import { type Report } from "../finding";
import { declaredVoters } from "../plan/voters";
import { type ReadFleet } from "../unvalidated";

const MAX_ENTRIES = 2_000_000;
const MAX_CHARACTERS = 60_000_000;
/** Characters of an address and its port. */
const ADDRESS_CHARACTERS = 24;

/**
 * Returns an error of the whole file if its peer lists would be too large; 2,000 hosts may have 1,000 voters and
 * relays.
 */
export function findFanOut(fleet: ReadFleet): Report | undefined {
  const hosts = [...fleet.hosts.values()];
  const active = hosts.filter((host) => host.status.kind === "active" && host.p2pEnabled === true);
  const relays = active.filter((host) => host.relayCapable);
  const entryPoints = new Set([...declaredVoters(fleet), ...relays.map((host) => host.name)]);
  const characters = [...entryPoints].reduce(
    (sum, name) => sum + name.length + ADDRESS_CHARACTERS,
    0,
  );
  const entries = entryPoints.size * active.length;
  if (entries <= MAX_ENTRIES && characters * active.length <= MAX_CHARACTERS) return undefined;
  return {
    code: "file-too-complex",
    path: ["hosts"],
    atKey: true,
    message: `${entryPoints.size} voters and relays for ${active.length} active hosts: every host gets a list of all of them, and the lists would be too large`,
    hint: "a fleet needs some five to nine voters, and a few relays",
  };
}
