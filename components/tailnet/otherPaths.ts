/** Decides from the forwarders' reports whether one node would reach another without the tailnet. Pure. */

import { type FleetPlan } from "../../hosts/plan/types";
import { type Facts } from "../host/facts";

/** A node, with its facts if it has answered. */
interface End {
  readonly name: string;
  readonly facts: Facts | undefined;
}

const RELAY = "relay:";

const measuredPaths = ({ facts }: End, peer: string) => facts?.paths?.watched[peer]?.up;

const isIndependent = (path: string): boolean => path === "direct" || path === "cloudflare";

export function reachesWithoutTailnet(from: End, to: End, { hosts }: FleetPlan): boolean {
  // The connections to a relay among the nodes may use the tailnet themselves.
  const carries = (relay: string): boolean =>
    !hosts.has(relay) ||
    [from, to].every((end) => end.name === relay || measuredPaths(end, relay)?.some(isIndependent));
  const measured = measuredPaths(from, to.name);
  if (measured)
    return measured.some(
      (path) =>
        isIndependent(path) || (path.startsWith(RELAY) && carries(path.slice(RELAY.length))),
    );
  // Forwarders do not measure their paths to workers.
  const relays = Object.entries(to.facts?.paths?.relays ?? {});
  return (
    relays.some(([relay, problem]) => problem === null && carries(relay)) ||
    to.facts?.services["cloudflared"]?.ready === true
  );
}
