import { type Facts, type TailnetFact } from "./facts";

/**
 * What decides a host's wanted state beside the inventory. Facts of this run are one; what the last run found is taken
 * until a host has answered, so that it need not be looked at twice.
 */
export type Machine = Pick<Facts, "init" | "tun" | "tailnetFolder" | "hasRentingKey"> & {
  readonly tailnet: Pick<TailnetFact, "ours" | "backend"> | null;
};

/** A tailscaled that somebody else installed. */
export const FOREIGN_TAILSCALED = { ours: false, backend: "Running" } as const;

/** True for a tailscaled that was installed by the system; it is used unchanged. */
export function isForeign(machine: Machine | undefined): boolean {
  const tailnet = machine?.tailnet ?? null;
  return tailnet !== null && !tailnet.ours && tailnet.backend !== null;
}

/** Only what a later run needs, and nothing that an `up` changes, so that a second run makes no difference. */
export function machineOf(facts: Facts): Machine {
  const { init, tun, tailnetFolder } = facts;
  const tailnet = isForeign(facts) ? FOREIGN_TAILSCALED : null;
  const key = facts.hasRentingKey ? { hasRentingKey: true } : {};
  return { init, tun, tailnetFolder, tailnet, ...key };
}
