import { type Facts, type TailnetFact } from "./facts";

/**
 * Holds the facts that decide a host's wanted state besides the inventory. Until a host has answered, those of the last
 * run are assumed, so that it need not be probed twice.
 */
export type Machine = Pick<Facts, "init" | "tun" | "tailnetFolder" | "hasRentingKey"> & {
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

/** Picks the facts that a later run needs. None of them is changed by `up`, so a second run makes no difference. */
export function machineOf(facts: Facts): Machine {
  const { init, tun, tailnetFolder } = facts;
  const tailnet = isForeign(facts) ? FOREIGN_TAILSCALED : null;
  const key = facts.hasRentingKey ? { hasRentingKey: true } : {};
  return { init, tun, tailnetFolder, tailnet, ...key };
}
