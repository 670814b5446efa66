/**
 * Decides which devices match a selector, which is a rule's source or destination (tailscale.com/kb/1396/targets).
 * Pure.
 */

import { contains, overlaps } from "../../../shared/addressRanges";
import {
  type Access,
  ALLOWED,
  allowedIf,
  anyOf,
  bothOf,
  DENIED,
  dependsOn,
  isCertain,
} from "./access";
import { isPolicyRange, TAILNET_RANGES } from "./ranges";

/** One end of a connection. */
export interface Peer {
  /** Its name in messages, which no other peer has. */
  readonly name: string;
  /**
   * An `unknown` device is not in the API's list, and a `shared` one belongs to another tailnet. The `internet` is
   * reached through an exit node. @default a device of the tailnet
   */
  readonly kind?: "unknown" | "shared" | "subnet" | "internet";
  /** The owner's login. It does not count for a tagged device. @default it is not known */
  readonly user?: string;
  readonly tags: readonly string[];
  /**
   * The IPv4 address comes first. For a subnet, this holds its range. An empty list means that the peer may have
   * any tailnet address, as in `tagPeer`.
   */
  readonly addresses: readonly string[];
  readonly dnsName?: string;
  /** True if it runs Tailscale SSH. @default false */
  readonly runsSsh?: boolean;
}

export const INTERNET: Peer = {
  name: "the internet (exit nodes)",
  kind: "internet",
  tags: [],
  addresses: [],
};

export const subnetPeer = (range: string): Peer => ({
  name: range,
  kind: "subnet",
  tags: [],
  addresses: [range],
});

/** Returns a peer that stands for every device with this tag. */
export const tagPeer = (tag: string): Peer => ({ name: tag, tags: [tag], addresses: [] });

export const stringsIn = (value: unknown): string[] =>
  (Array.isArray(value) ? value : []).filter((item): item is string => typeof item === "string");

const isUserDevice = ({ kind, tags }: Peer): boolean => kind === undefined && tags.length === 0;

/** Returns whether two devices belong to one user, which `autogroup:self` asks. */
export function haveOneOwner(from: Peer, to: Peer): Access {
  if (![from, to].every((peer) => isUserDevice(peer) || peer.kind === "unknown")) return DENIED;
  if (from.user && to.user) return allowedIf(from.user === to.user);
  return dependsOn("both devices have the same owner");
}

/** Matches selectors by the groups, hosts and IP sets of one policy. */
export class Selectors {
  constructor(private readonly sections: Readonly<Record<string, unknown>>) {}

  matchAny(selectors: readonly string[], peer: Peer): Access {
    // This is a fast path for large fleets: most devices are listed literally, by address or tag.
    if ([peer.addresses[0] ?? "*", ...peer.tags].some((one) => selectors.includes(one)))
      return ALLOWED;
    return anyOf(selectors.map((selector) => this.match(selector, peer)));
  }

  /**
   * Matches one selector.
   * @param enclosingSets names the IP sets that are being expanded, to stop cycles
   */
  match(selector: string, peer: Peer, enclosingSets: readonly string[] = []): Access {
    if (selector === "*" || selector === "autogroup:danger-all") return ALLOWED;
    if (selector === "autogroup:internet") return allowedIf(peer.kind === "internet");
    // The caller handles `self`, which depends on both ends. The API does not list the devices of `shared` users.
    if (selector === "autogroup:self" || selector === "autogroup:shared") return DENIED;
    if (selector.startsWith("ipset:")) return this.matchSet(selector, peer, enclosingSets);
    const range = String(this.definition("hosts", selector.replace(/^host:/, "")) ?? selector);
    if (isPolicyRange(range)) return matchRange(range, peer);
    if (peer.kind === "unknown") return dependsOn(`${peer.name} is in ${selector}`);
    if (selector.startsWith("tag:")) return allowedIf(peer.tags.includes(selector));
    if (selector === "autogroup:tagged") return allowedIf(peer.tags.length > 0);
    if (/^autogroup:members?$/.test(selector)) return allowedIf(isUserDevice(peer));
    return isUserDevice(peer) ? this.matchOwner(selector, peer) : DENIED;
  }

  private matchOwner(selector: string, { user, name }: Peer): Access {
    const owner = user ?? `the owner of ${name}`;
    const members = this.definition("groups", selector);
    // The policy has neither the users' roles, nor the groups that come from an identity provider.
    if (/^(auto)?group:/.test(selector) && members === undefined)
      return dependsOn(`${owner} is in ${selector}`);
    const logins = members === undefined ? [selector] : stringsIn(members);
    return anyOf(
      logins
        .filter((login) => login.includes("@"))
        .map((login) =>
          user ? allowedIf(isLoginOf(user, login)) : dependsOn(`${owner} is ${login}`),
        ),
    );
  }

  /** Applies the set's `add` and `remove` lines in their order. */
  private matchSet(name: string, peer: Peer, enclosingSets: readonly string[]): Access {
    if (enclosingSets.includes(name)) return DENIED;
    return stringsIn(this.definition("ipsets", name)).reduce((access, line) => {
      const target = line.replace(/^(add|remove)\s+/, "");
      const found = this.match(target, peer, [...enclosingSets, name]);
      if (!line.startsWith("remove ")) return anyOf([access, found]);
      if (isCertain(found)) return DENIED;
      return found.length === 0
        ? access
        : bothOf(access, dependsOn(`the address is outside ${target}`));
    }, DENIED);
  }

  private definition(section: string, name: string): unknown {
    const definitions = Object(this.sections[section]) as Record<string, unknown>;
    return Object.hasOwn(definitions, name) ? definitions[name] : undefined;
  }
}

/** @param pattern a login, or `user:*@domain` */
function isLoginOf(user: string, pattern: string): boolean {
  const [login, wanted] = [user.toLowerCase(), pattern.toLowerCase().replace(/^user:/, "")];
  return wanted.startsWith("*@") ? login.endsWith(wanted.slice(1)) : login === wanted;
}

function matchRange(range: string, { kind, addresses }: Peer): Access {
  if (kind === "internet") return allowedIf(contains(range, "0.0.0.0/0"));
  const [first] = addresses;
  const peerRanges = first === undefined ? TAILNET_RANGES : [first];
  if (peerRanges.some((address) => contains(range, address))) return ALLOWED;
  const mayUseRange =
    first === undefined
      ? kind === "unknown"
      : addresses.some((address) => overlaps(range, address));
  return mayUseRange ? dependsOn(`the connection uses ${range}`) : DENIED;
}
