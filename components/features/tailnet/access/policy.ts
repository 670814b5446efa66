/** Evaluates offline which connections a policy allows. Pure. */

import { readPolicy } from "../hujson";
import { type Access, anyOf, bothOf, DENIED, dependsOn, isCertain } from "./access";
import { readRules, type Rule } from "./rules";
import { haveOneOwner, type Peer, Selectors } from "./selectors";

/** A login by Tailscale SSH. */
export interface SshLogin {
  readonly login: string;
  /** True if it has to succeed without a check in a browser, as a run's login does. */
  readonly isUnchecked: boolean;
}

export function opensPort({ ports }: Rule, port: number, protocol = "tcp"): boolean {
  return ports.some((one) => one.protocol === protocol && one.first <= port && port <= one.last);
}

export class TailnetPolicy {
  readonly rules: readonly Rule[];
  readonly selectors: Selectors;
  private readonly matches = new WeakMap<Peer, { source: Access; destination: Access }[]>();

  /**
   * @param name of the text in messages
   * @param hasUnknownRules true if the real policy cannot be read, and the text has only what is assumed of it
   * @throws PolicyTextError when the text is invalid
   */
  constructor(
    text: string,
    name: string,
    private readonly hasUnknownRules = false,
  ) {
    this.rules = readRules(text, name);
    this.selectors = new Selectors(readPolicy(text, name));
  }

  /** Returns for each rule whether the peer is among its sources, and among its destinations. */
  matchesOf(peer: Peer): readonly { source: Access; destination: Access }[] {
    const matches =
      this.matches.get(peer) ??
      this.rules.map(({ sources, destinations }) => ({
        source: this.selectors.matchAny(sources, peer),
        destination: this.selectors.matchAny(destinations, peer),
      }));
    this.matches.set(peer, matches);
    return matches;
  }

  toPort(from: Peer, to: Peer, port: number, protocol = "tcp"): Access {
    const known = this.byRules(from, to, (rule) => opensPort(rule, port, protocol));
    return anyOf([known, this.byUnknownRules(from, to)]);
  }

  /** Evaluates the `ssh` rules, where a check wins over an accept. A login also needs access to port 22. */
  toLogin(from: Peer, to: Peer, { login, isUnchecked }: SshLogin): Access {
    const by = (action: string): Access =>
      this.byRules(
        from,
        to,
        ({ ssh }) =>
          ssh?.action === action && ssh.logins.some((one) => meansLogin(one, login, from)),
      );
    const [accept, check] = [anyOf([by("accept"), this.byUnknownRules(from, to)]), by("check")];
    if (!isUnchecked) return anyOf([accept, check]);
    if (isCertain(check)) return DENIED;
    return bothOf(accept, [
      check.map((questions) => `it is false that ${questions.join(" and ")}`),
    ]);
  }

  private byRules(from: Peer, to: Peer, applies: (rule: Rule) => boolean): Access {
    const [ofSource, ofDestination] = [this.matchesOf(from), this.matchesOf(to)];
    return anyOf(
      this.rules.map((rule, index) => {
        const source = ofSource[index]?.source ?? DENIED;
        if (source.length === 0 || !applies(rule)) return DENIED;
        const self = rule.destinations.includes("autogroup:self") ? haveOneOwner(from, to) : DENIED;
        const destination = anyOf([ofDestination[index]?.destination ?? DENIED, self]);
        return bothOf(bothOf(source, destination), rule.condition);
      }),
    );
  }

  /**
   * Models a policy that cannot be read as one open question for each pair of tags. A device that stays untagged, or
   * only adds to its tags, then loses no access.
   */
  private byUnknownRules(from: Peer, to: Peer): Access {
    if (!this.hasUnknownRules) return DENIED;
    const identities = ({ tags }: Peer) => (tags.length > 0 ? tags : ["an untagged device"]);
    return identities(from).flatMap((source) =>
      identities(to).flatMap((target) =>
        dependsOn(`the policy, which cannot be read, lets ${source} reach ${target}`),
      ),
    );
  }
}

function meansLogin(pattern: string, login: string, { user }: Peer): boolean {
  if (pattern === "autogroup:nonroot") return login !== "root";
  if (pattern.startsWith("localpart:*")) return user === pattern.replace("localpart:*", login);
  return pattern === login;
}
