/**
 * A tailnet connection between two nodes may be cut only if they have another path. This decides from the forwarders'
 * reports whether they do. Pure.
 * Example: gpu-1 also reaches hub-1 through the relay hub-2, but reaches hub-2 only over the tailnet. That is no other
 * path.
 * Rules: components/features/tailnet/README.md#who-reaches-whom
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";

/** A node, with its facts if it has answered. */
interface End {
  readonly name: string;
  readonly facts: Facts | undefined;
}

const RELAY = "relay:";

const measuredPaths = ({ facts }: End, peer: string) => facts?.paths?.watched[peer]?.up;

const avoidsTailnet = (path: string): boolean => path === "direct" || path === "cloudflare";

export function reachesWithoutTailnet(from: End, to: End, { hosts }: FleetPlan): boolean {
  // A relay that is a host of the fleet may itself be reached over the tailnet, so it counts only if both ends have
  // another path to it. An external broker always counts.
  const relayWorksWithoutTailnet = (relay: string): boolean =>
    !hosts.has(relay) ||
    [from, to].every((end) => end.name === relay || measuredPaths(end, relay)?.some(avoidsTailnet));
  const workingPaths = measuredPaths(from, to.name);
  if (workingPaths)
    return workingPaths.some(
      (path) =>
        avoidsTailnet(path) ||
        (path.startsWith(RELAY) && relayWorksWithoutTailnet(path.slice(RELAY.length))),
    );
  // Forwarders do not measure their paths to workers, so use the destination's own report: it is reachable if it
  // has a usable relay or a ready tunnel.
  const relays = Object.entries(to.facts?.paths?.relays ?? {});
  return (
    relays.some(([relay, problem]) => problem === null && relayWorksWithoutTailnet(relay)) ||
    to.facts?.services["cloudflared"]?.ready === true
  );
}
