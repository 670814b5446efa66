/**
 * A wide rule, which is one with a selector such as `*`, also applies to the fleet's rented machines. This narrows it,
 * so that it excludes the fleet's tags and keeps all other access. Pure.
 * Example: as a source, `*` becomes a list of the tailnet's members, the team's own tags, shared users and subnets.
 * Rules: components/features/tailnet/README.md#the-policy
 */

import { contains, overlaps } from "../../shared/addressRanges";
import { isCertain } from "./access/access";
import { opensPort, TailnetPolicy } from "./access/policy";
import { TAILNET_RANGES } from "./access/ranges";
import { fieldsOf, splitPorts } from "./access/rules";
import { INTERNET, type Peer, subnetPeer, tagPeer, stringsIn } from "./access/selectors";
import { inlineJson } from "./edit";
import { readPolicy, jsonValueOf } from "./hujson";

/** Holds the facts that narrowing a rule needs, and that cannot be read from the policy's text. */
export interface Outside {
  readonly fleetTags: readonly string[];
  /** The approved subnets, and the devices that other tailnets share with this one. */
  readonly peers: readonly Peer[];
  /** Users can still reach these TCP ports on tagged devices after a rule is narrowed. */
  readonly sshPorts: readonly number[];
}

const MEMBERS = "autogroup:member";
const EXIT_NODES = "autogroup:internet";
const SHARED_USERS = "autogroup:shared";
/** A narrowed rule lists these ranges, so that it also covers private subnets that are approved later. */
const PRIVATE_RANGES = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];

/** Returns the selectors of everybody outside the fleet's tags, each with a peer that it stands for. */
function outsiders(text: string, name: string, { fleetTags, peers }: Outside) {
  const tags = Object.keys(Object(readPolicy(text, name)["tagOwners"]) as object);
  const [ipv4 = "", ipv6 = ""] = TAILNET_RANGES;
  // A route that covers devices' addresses would bring the fleet back into the rule.
  const subnets = peers.filter(
    ({ kind, name: range }) =>
      kind === "subnet" && !overlaps(range, ipv4) && !contains(range, ipv6),
  );
  const byAddress = (some: readonly Peer[]) =>
    some.flatMap((peer) => peer.addresses.map((address) => [address, peer] as const));
  const devices = [
    [MEMBERS, { name: MEMBERS, tags: [], addresses: [] }] as const,
    ...tags.filter((tag) => !fleetTags.includes(tag)).map((tag) => [tag, tagPeer(tag)] as const),
  ];
  const sharedUser: Peer = { name: SHARED_USERS, kind: "shared", tags: [], addresses: [] };
  return {
    sources: new Map<string, Peer>([...devices, [SHARED_USERS, sharedUser], ...byAddress(subnets)]),
    destinations: new Map<string, Peer>([
      ...devices,
      [EXIT_NODES, INTERNET],
      ...byAddress(PRIVATE_RANGES.map(subnetPeer)),
      ...byAddress(
        subnets.filter((subnet) => !PRIVATE_RANGES.some((range) => contains(range, subnet.name))),
      ),
      ...byAddress(peers.filter(({ kind }) => kind === "shared")),
    ]),
  };
}

/**
 * Returns the replacements for a wide policy entry: the narrowed entry, and one that keeps users' SSH access. It
 * returns none if the entry is not wide, or nothing would be left of it.
 * @param place identifies the entry, as in `Rule.place`
 */
export function narrowRule(text: string, name: string, place: string, outside: Outside): object[] {
  const { rules: allRules, selectors } = new TailnetPolicy(text, name);
  const rules = allRules.filter((rule) => rule.place === place);
  const [rule] = rules;
  const certainlyMatches = (selector: string, peer: Peer): boolean =>
    isCertain(selectors.match(selector, peer));
  // No rule can name the empty tag, so a selector that matches this peer matches every tagged device.
  const anyTaggedDevice = tagPeer("");
  const isWide = (selector: string): boolean => certainlyMatches(selector, anyTaggedDevice);
  if (!rule?.node || !rules.some((one) => [...one.sources, ...one.destinations].some(isWide)))
    return [];

  const { sources, destinations } = outsiders(text, name, outside);
  const narrow = (selector: string, candidates: ReadonlyMap<string, Peer>): string[] =>
    isWide(selector)
      ? [...candidates].flatMap(([one, peer]) => (certainlyMatches(selector, peer) ? [one] : []))
      : [selector];
  const entry = jsonValueOf(rule.node) as object;
  const fields = fieldsOf(entry);
  const isAcl = "action" in fields;
  const src = [...new Set(rule.sources.flatMap((selector) => narrow(selector, sources)))];
  const dst = [...stringsIn(fields["dst"]), ...stringsIn(fields["ports"])].flatMap((target) => {
    if (!isAcl) return narrow(target, destinations);
    const [selector, ports] = splitPorts(target);
    return narrow(selector, destinations).map((one) => `${one}:${ports}`);
  });

  const userSelectors = src.filter(meansUsers);
  const sshPorts = outside.sshPorts.filter((port) =>
    rules.some((one) => opensPort(one, port) && one.destinations.some(isWide)),
  );
  return [
    ...entriesWith(entry, src, [...new Set(dst)]),
    ...(userSelectors.length > 0 && sshPorts.length > 0
      ? [sshEntry(userSelectors, sshPorts, fields)]
      : []),
  ];
}

const meansUsers = (selector: string): boolean =>
  /^(auto)?group:|@/.test(selector) && selector !== SHARED_USERS;

/**
 * Returns the entry with other sources and destinations. Two destinations get entries of their own, because Tailscale
 * refuses `autogroup:self` with sources that are no users, and `autogroup:internet` with `app`.
 */
function entriesWith(entry: object, src: string[], dst: string[]): object[] {
  const { action, app, ip } = fieldsOf(entry);
  const own = dst.filter((target) => target.startsWith("autogroup:self"));
  const internet = app === undefined ? [] : dst.filter((target) => target === EXIT_NODES);
  const others = dst.filter((target) => ![...own, ...internet].includes(target));
  const build = (from: string[], to: string[], omitted?: string): object[] => {
    const replaced = ["action", "src", "users", "dst", "ports", omitted];
    const kept = Object.entries(entry).filter(([key]) => !replaced.includes(key.toLowerCase()));
    const head = { ...(action !== undefined && { action: "accept" }), src: from, dst: to };
    return from.length > 0 && to.length > 0 ? [{ ...head, ...Object.fromEntries(kept) }] : [];
  };
  return [
    ...build(src, others),
    ...build(src.filter(meansUsers), own),
    ...(stringsIn(ip).length > 0 ? build(src, internet, "app") : []),
  ];
}

/**
 * Builds the entry that keeps users' SSH access. It uses `autogroup:tagged`, so it is valid before the fleet's tags
 * exist.
 */
function sshEntry(
  src: string[],
  ports: number[],
  { action, srcposture }: Record<string, unknown>,
): object {
  const posture = srcposture === undefined ? {} : { srcPosture: srcposture };
  return action
    ? { action, src, proto: "tcp", dst: [`autogroup:tagged:${ports.join(",")}`], ...posture }
    : { src, dst: ["autogroup:tagged"], ip: ports.map((port) => `tcp:${port}`), ...posture };
}

/** Returns a clause for each of these rules that can be narrowed, with the text to put in its place. */
export function replacementAdvice(
  text: string,
  name: string,
  places: readonly string[],
  outside: Outside,
): string[] {
  return [...new Set(places)].flatMap((place) => {
    const entries = narrowRule(text, name, place, outside);
    return entries.length === 0
      ? []
      : [`replace ${place} with ${entries.map(inlineJson).join(", ")}`];
  });
}
