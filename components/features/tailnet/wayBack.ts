/** Works out the rule that the team's own scripts and old daemons need after an uninstall. No run writes it. Pure. */

import { deployedHosts } from "../../../hosts/plan/action";
import { daemonPorts } from "../../../hosts/plan/firewall";
import { providerTag, voterTag } from "../../../hosts/plan/fleetId";
import { type FleetPlan } from "../../../hosts/plan/types";
import { PROVIDERS } from "../../../hosts/providers";
import { isCertain } from "./access/access";
import { TailnetPolicy } from "./access/policy";
import { type Peer, tagPeer } from "./access/selectors";
import { LIVE } from "./decidePolicy";
import { inlineJson } from "./edit";
import { readPolicy } from "./hujson";
import { markedFleetPolicy } from "./mergePolicy";
import { SSH_PORT } from "./policy";
import { fleetTags } from "./tags";

const MEMBERS = "autogroup:member";

/**
 * Returns the advice with that rule, or undefined if the policy lets tagged machines and the hosts reach each other's
 * daemons already.
 * @param text is the policy after the run
 * @param devices are those of the hosts
 * @param base is the path of the team's policy file, if there is one
 * @throws PolicyTextError when the text is invalid
 */
export function wayBackAdvice(
  text: string,
  plan: FleetPlan,
  devices: readonly Peer[],
  base: string | null,
): string | undefined {
  const peers = peersBySelector(text, plan, devices);
  const hosts = deployedHosts(plan);
  const policy = new TailnetPolicy(text, LIVE);
  const ends = [...peers.values()];
  const isOpen = (port: number): boolean =>
    ends.every((from) => ends.every((to) => isCertain(policy.toPort(from, to, port))));
  if ([...new Set(hosts.map(({ port }) => port))].every(isOpen)) return undefined;
  // Old daemons have no forwarder, use UDP too, and copy files over SSH.
  const ports = new Set(hosts.flatMap((host) => daemonPorts({ ...host, networkPort: host.port })));
  const ip = [`tcp:${SSH_PORT}`, ...[...ports].sort((a, b) => a - b).map(String)];
  const rule = inlineJson({ src: [...peers.keys()], dst: [...peers.keys()], ip });
  const hasTests = markedFleetPolicy(text, LIVE, plan.fleetId).tests.length > 0;
  const first = hasTests ? "delete its tests that have a p2p-fleet comment, and " : "";
  const place = base === null ? "its grants" : `its grants, and to those of ${base}`;
  return `${LIVE} still shuts out the machines that your own scripts join with a tag. Keep it so while a container has our daemon. To open SSH and the old daemons' ports again, ${first}add this rule to ${place}: ${rule}`;
}

/** Returns the selectors that cover present and future hosts, each with a peer that it stands for. */
function peersBySelector(
  text: string,
  plan: FleetPlan,
  devices: readonly Peer[],
): Map<string, Peer> {
  // A provider's tag stays in the policy after its last host has left, and the team's script may use it again.
  const wanted = fleetTags(plan, [
    ...Object.keys(PROVIDERS).map((provider) => providerTag(provider, plan.fleetId)),
    ...devices.flatMap(({ tags }) => tags),
  ]);
  const defined = Object.keys(Object(readPolicy(text, LIVE)["tagOwners"]) as object);
  const tags = wanted.filter((tag) => defined.includes(tag) && tag !== voterTag(plan.fleetId));
  const untagged = devices.find((device) => device.tags.length === 0);
  return new Map([
    ...(untagged ? [[MEMBERS, untagged] as const] : []),
    ...tags.map((tag) => [tag, tagPeer(tag)] as const),
  ]);
}
