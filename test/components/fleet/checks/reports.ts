import { type CheckedFacts } from "../../../../components/fleet/checks/judge";
import { type ForwarderReport } from "../../../../components/host/facts/checks";

export const SILENCE = "no connection within 3 s";

/** A voter whose paths all work, unless the changes say otherwise. */
export function voter(changes: Partial<ForwarderReport> = {}): CheckedFacts {
  const working = { direct: 1, tailscale: 1, "relay:v1": 1 };
  const report = { peers: null, hasAddress: true, working, problems: [] };
  return {
    paths: null,
    checks: { forwarder: { ...report, relays: { v1: null }, ...changes }, monitor: null },
  };
}

export const worker = (changes: Partial<ForwarderReport> = {}): CheckedFacts =>
  voter({ peers: ["v1", "v2"], ...changes });

export const fails = (path: string, peers: string[], reason = SILENCE) =>
  ({ path, peers, reason, state: "fails" }) as const;

export const untried = (path: string, peers: string[]) =>
  ({ path, peers, reason: "", state: "untried" }) as const;

export const fleetOf = (changes: Record<string, CheckedFacts | undefined> = {}) =>
  new Map(Object.entries({ v1: voter(), v2: voter(), w1: worker(), w2: worker(), ...changes }));
