/**
 * Finds ports that a policy leaves open. With userspace networking, the policy is the only protection of services on a
 * container's loopback.
 */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { groupBy } from "../../shared/groupBy";
import { compareText } from "../../shared/order";
import { TailnetPolicy } from "./access/policy";
import { type Peer } from "./access/selectors";
import { LIVE } from "./decidePolicy";
import { rulesTo, whoReaches } from "./evaluate";
import { type Outside, replacementAdvice } from "./wideRules";

/** A port that no rule names: if it is reachable, all ports are. */
const ANY_PORT = 61_717;

/** A host has `teamDevice` if it keeps the team's login, and so does not get its planned tags. */
type UserspaceHost = DeployHostPlan & { readonly teamDevice?: Peer };

/** Returns the rules that open a port of these hosts, each with the tag or the devices, and the hosts' names. */
function openings(hosts: readonly UserspaceHost[], policy: string, onlyPort?: number) {
  const found = hosts.flatMap(({ name, teamDevice, authKey, port: daemonPort }) =>
    (teamDevice ? [teamDevice] : authKey.tags).map((target) => ({
      name,
      target,
      port: onlyPort ?? daemonPort,
    })),
  );
  if (found.length === 0) return [];
  const parsed = new TailnetPolicy(policy, LIVE);
  const open = found.flatMap(({ name, target, port }) => {
    const rule = whoReaches(parsed, target, port);
    const what = typeof target === "string" ? target : "your own devices";
    return rule ? { name, what, port, rule } : [];
  });
  return groupBy(
    open.sort((a, b) => compareText(a.what, b.what) || a.port - b.port),
    ({ what, port, rule }) => `${what} ${port} ${rule.place}`,
    ([first], members) => ({ ...first, names: members.map(({ name }) => name) }),
  );
}

/**
 * Returns warnings about hosts with userspace networking whose ports the policy leaves all open.
 * @param policy its text; null if it cannot be read
 */
export function exposures(userspace: readonly UserspaceHost[], policy: string | null): string[] {
  if (userspace.length === 0) return [];
  if (policy === null) {
    const names = userspace.map(({ name }) => name).join(", ");
    return [
      `tailnet: its policy cannot be read with these credentials; make sure that it opens only the daemons' port on ${names}: in userspace networking nothing else protects their loopback`,
    ];
  }
  return openings(userspace, policy, ANY_PORT).map(
    ({ rule, what, names }) =>
      `tailnet: its policy lets ${rule.who} reach every port of ${what} by ${rule.place}; in userspace networking that includes everything that listens on the loopback of ${names.join(", ")}`,
  );
}

/**
 * Returns warnings about rules that bypass the path forwarders. Userspace networking delivers connections to 127.0.0.1,
 * so a peer that reaches the daemon's port directly is recorded with that address, and no forwarder has authenticated
 * it.
 * @param policy the text as it will be after the run
 */
export function bypassingRules(userspace: readonly UserspaceHost[], policy: string): string[] {
  const hosts = userspace.filter(({ forwarded }) => forwarded);
  return openings(hosts, policy).map(
    ({ rule, what, port, names }) =>
      `tailnet: its policy opens port ${port} of ${what} by ${rule.place}: in userspace networking that leads to the daemons of ${names.sort().join(", ")} around their forwarders, and they record these peers as 127.0.0.1; close it (docs/network/paths.md)`,
  );
}

/** Returns the replacements for the team's rules that open every port of these hosts' tags by a wildcard. */
export function wideRuleAdvice(
  userspace: readonly DeployHostPlan[],
  text: string,
  outside: Outside,
): string[] {
  const policy = new TailnetPolicy(text, LIVE);
  const tags = new Set(userspace.flatMap((host) => host.authKey.tags));
  const places = [...tags].flatMap((tag) =>
    rulesTo(policy, tag, ANY_PORT).map(({ place }) => place),
  );
  return replacementAdvice(text, LIVE, places, outside).map(
    (advice) =>
      `tailnet: its policy opens every port of the containers' loopback. To close them, ${advice}`,
  );
}
