/**
 * A change of the policy or of devices' tags can end access that people rely on. This compares who reaches whom before
 * and after it, for the plan and the checks of ownership. Pure.
 * Example: the team's h2 gets the fleet's tags, and so loses its owner's access. One of the losses is h2's access to
 * all ports of the owner's laptop.
 * Rules: components/features/tailnet/README.md#who-reaches-whom
 */

import { groupBy } from "../../../shared/groupBy";
import { type Access, lossBetween } from "./access";
import { type TailnetPolicy, type SshLogin } from "./policy";
import { LAST_PORT, type PortRange, PROTOCOLS } from "./rules";
import { type Peer } from "./selectors";

export interface TailnetChange {
  readonly before: TailnetPolicy;
  readonly after: TailnetPolicy;
  /** Maps the name of each device that is retagged or renamed to its state after the change. */
  readonly changed: ReadonlyMap<string, Peer>;
}

/** Says that every peer in `from` loses these ports and logins on every peer in `to`. */
export interface Loss {
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly ports: readonly PortRange[];
  readonly logins: readonly SshLogin[];
  /** Lists the open questions on which the loss depends. It is empty if the loss is certain. */
  readonly questions: readonly string[];
}

/** Stands for the logins that no rule names. */
export const OTHER_LOGINS = "autogroup:nonroot";

export const peerAfter = ({ changed }: TailnetChange, peer: Peer): Peer =>
  changed.get(peer.name) ?? peer;

export function findLosses(change: TailnetChange, peers: readonly Peer[]): Loss[] {
  const services = servicesOf(change);
  const groups = groupAlike(change, peers);
  const sources = groups.filter(({ peer }) => peer.kind !== "internet" && peer.kind !== "shared");
  const losses = sources.flatMap((from) =>
    groups.flatMap((to) =>
      lossesOfPair(change, from.peer, to.peer, services).map((loss) => ({
        ...loss,
        from: from.names,
        to: to.names,
      })),
    ),
  );
  // A device's access to itself helps to merge losses into larger groups, but is not reported.
  const withoutSelfAccess = (names: readonly string[], [only, second]: readonly string[]) =>
    second === undefined ? names.filter((name) => name !== only) : names;
  return merge(merge(losses, "to"), "from")
    .map((loss) => ({
      ...loss,
      from: withoutSelfAccess(loss.from, loss.to),
      to: withoutSelfAccess(loss.to, loss.from),
    }))
    .filter(({ from }) => from.length > 0);
}

type Services = Pick<Loss, "ports" | "logins">;

/** Splits ports and logins into groups that every rule treats alike, so that one sample of each is enough. */
function servicesOf({ before, after }: TailnetChange): Services {
  const rules = [...before.rules, ...after.rules];
  const bounds = rules.flatMap(({ ports }) =>
    ports.flatMap(({ first, last }) => [first, last + 1]),
  );
  const starts = [...new Set([1, ...bounds])]
    .filter((port) => port >= 1 && port <= LAST_PORT)
    .sort((a, b) => a - b);
  const logins = new Set(["root", OTHER_LOGINS, ...rules.flatMap(({ ssh }) => ssh?.logins ?? [])]);
  return {
    ports: PROTOCOLS.flatMap((protocol) =>
      starts.map((first, index) => ({
        protocol,
        first,
        last: (starts[index + 1] ?? LAST_PORT + 1) - 1,
      })),
    ),
    logins: [...logins].flatMap((login) =>
      [false, true].map((isUnchecked) => ({ login, isUnchecked })),
    ),
  };
}

/** Groups the peers that all rules treat alike, so that a large fleet takes few comparisons. */
function groupAlike(change: TailnetChange, peers: readonly Peer[]) {
  const traits = (policy: TailnetPolicy, peer: Peer) => [
    policy.matchesOf(peer),
    peer.kind,
    peer.user,
    peer.tags,
    peer.runsSsh,
  ];
  return groupBy(
    peers,
    (peer) =>
      JSON.stringify([traits(change.before, peer), traits(change.after, peerAfter(change, peer))]),
    ([peer], alike) => ({ peer, names: alike.map(({ name }) => name) }),
  );
}

function lossesOfPair(change: TailnetChange, from: Peer, to: Peer, services: Services) {
  const compare = (ask: (policy: TailnetPolicy, source: Peer, target: Peer) => Access) =>
    lossBetween(
      ask(change.before, from, to),
      ask(change.after, peerAfter(change, from), peerAfter(change, to)),
    );
  const portLosses = services.ports.map((range) => ({
    ports: [range],
    logins: [],
    questions: compare((policy, source, target) =>
      policy.toPort(source, target, range.first, range.protocol),
    ),
  }));
  const loginLosses = (to.runsSsh ? services.logins : []).map((login) => ({
    ports: [],
    logins: [login],
    questions: compare((policy, source, target) => policy.toLogin(source, target, login)),
  }));
  return groupBy(
    [...portLosses, ...loginLosses].filter(({ questions }) => questions !== undefined),
    ({ questions }) => JSON.stringify(questions),
    ([{ questions = [] }], lost) => ({
      ports: joinAdjacent(lost.flatMap(({ ports }) => ports)),
      logins: lost.flatMap(({ logins }) => logins),
      questions,
    }),
  );
}

function joinAdjacent(ranges: readonly PortRange[]): PortRange[] {
  return ranges.reduce<PortRange[]>((joined, range) => {
    const previous = joined.at(-1);
    return previous?.protocol === range.protocol && previous.last + 1 === range.first
      ? [...joined.slice(0, -1), { ...previous, last: range.last }]
      : [...joined, range];
  }, []);
}

/** Merges the losses that differ only in one end. */
function merge(losses: readonly Loss[], end: "from" | "to"): Loss[] {
  return groupBy(
    losses,
    (loss) => JSON.stringify({ ...loss, [end]: null }),
    ([first], alike) => ({ ...first, [end]: alike.flatMap((loss) => loss[end]).sort() }),
  );
}
