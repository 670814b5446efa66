/**
 * Finds ports that a policy leaves open. With userspace networking, the policy is the only protection of services on a
 * container's loopback.
 */

import { type DeployHostPlan } from "../../hosts/plan/types";
import { LIVE } from "./decidePolicy";
import { TailnetPolicy } from "./access/policy";
import { rulesTo, whoReaches } from "./evaluate";
import { type Outside, replacementAdvice } from "./wideRules";

/** A port that no rule names: if it is reachable, all ports are. */
const ANY_PORT = 61_717;

/**
 * Returns warnings about hosts with userspace networking whose ports the policy leaves all open.
 * @param policy its text; null if it cannot be read
 */
export function exposures(userspace: readonly DeployHostPlan[], policy: string | null): string[] {
  if (userspace.length === 0) return [];
  if (policy === null) {
    const names = userspace.map(({ name }) => name).join(", ");
    return [
      `tailnet: its policy cannot be read with these credentials; make sure that it opens only the daemons' port on ${names}: in userspace networking nothing else protects their loopback`,
    ];
  }
  const tags = [...new Set(userspace.flatMap((host) => host.authKey.tags))].sort();
  return tags.flatMap((tag) => {
    const rule = whoReaches(policy, tag, ANY_PORT, LIVE);
    if (rule === null) return [];
    const hosts = userspace.filter((host) => host.authKey.tags.includes(tag));
    const names = hosts.map(({ name }) => name).join(", ");
    return [
      `tailnet: its policy lets ${rule.who} reach every port of ${tag} by ${rule.place}; in userspace networking that includes everything that listens on the loopback of ${names}`,
    ];
  });
}

/**
 * Returns warnings about rules that bypass the path forwarders. Userspace networking delivers connections to 127.0.0.1,
 * so a peer that reaches the daemon's port directly is recorded with that address, and no forwarder has authenticated
 * it.
 * @param policy the text as it will be after the run
 */
export function bypassingRules(userspace: readonly DeployHostPlan[], policy: string): string[] {
  const ports = new Map<string, Set<string>>();
  for (const host of userspace.filter(({ forwarded }) => forwarded))
    for (const tag of host.authKey.tags) {
      const key = `${tag} ${host.port}`;
      ports.set(key, (ports.get(key) ?? new Set()).add(host.name));
    }
  return [...ports].sort().flatMap(([key, names]) => {
    const [tag = "", port = ""] = key.split(" ");
    const rule = whoReaches(policy, tag, Number(port), LIVE);
    if (rule === null) return [];
    const hosts = [...names].sort().join(", ");
    return [
      `tailnet: its policy opens port ${port} of ${tag} by ${rule.place}: in userspace networking that leads to the daemons of ${hosts} around their forwarders, and they record these peers as 127.0.0.1; close it (docs/network/paths.md)`,
    ];
  });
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
