import { type Facts, type TailnetFact } from "./facts";

/**
 * Holds the facts that decide a host's wanted state besides the inventory. Until a host has answered, those of the last
 * run are assumed, so that it need not be probed twice.
 */
export type Machine = Pick<
  Facts,
  "init" | "tun" | "tailnetFolder" | "hasRentingKey" | "ownTailscaled"
> & {
  readonly tailnet: Pick<TailnetFact, "ours" | "backend"> | null;
};

/** Stands for a tailscaled that somebody else installed. */
export const FOREIGN_TAILSCALED = { ours: false, backend: "Running" } as const;

/** A Mac's Tailscale is its team's own, so nothing depends on what a probe finds there. */
export const MAC: Machine = {
  init: "launchd",
  tun: true,
  tailnetFolder: null,
  tailnet: FOREIGN_TAILSCALED,
};

/** Returns whether the system has installed the host's tailscaled. Such a one is used unchanged. */
export function isForeign(machine: Machine | undefined): boolean {
  const tailnet = machine?.tailnet ?? null;
  return tailnet !== null && !tailnet.ours && tailnet.backend !== null;
}

/**
 * Picks the facts that a later run needs. None of them is changed by `up`, so a second run makes no difference.
 * @param last is kept for the host's own tailscaled while that is down, so that an outage neither restarts the daemon
 * nor brings a second tailscaled
 */
export function machineOf(
  facts: Machine & Partial<Pick<Facts, "release">>,
  last?: Machine,
): Machine {
  const { init, tun, tailnetFolder } = facts;
  // A host without a release has a new disk, of which the last run knew nothing.
  const kept = facts.release?.current === null ? undefined : last;
  const isDown = facts.tailnet?.ours === false && isForeign(kept);
  const tailnet = isForeign(facts) || isDown ? FOREIGN_TAILSCALED : null;
  const ownTailscaled =
    facts.ownTailscaled === null && !facts.tailnet?.ours
      ? kept?.ownTailscaled
      : facts.ownTailscaled;
  const key = facts.hasRentingKey ? { hasRentingKey: true } : {};
  return { init, tun, tailnetFolder, tailnet, ...key, ...(ownTailscaled && { ownTailscaled }) };
}
