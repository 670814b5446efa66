/**
 * Chooses a node's mailboxes. A mailbox is a relay to which the node keeps a connection open, so that other nodes can
 * reach it there when they cannot dial it.
 */

/** A node has two relays, so that one may fail; more would only cost connections. */
const MAX_MAILBOXES = 2;

/** Describes a message broker that relays the traffic between nodes, in place of the forwarders on the relay hosts. */
export interface Broker {
  readonly kind: "nats" | "redis" | "rabbitmq";
  /** True if the stack runs one on each relay; otherwise it is the user's own. */
  readonly isOnRelays: boolean;
}

/** Returns the name under which an external broker is listed among the relays. It cannot collide with a host's name. */
export function brokerName({ kind }: Broker): string {
  return `broker:${kind}`;
}

/**
 * Returns the kind of each relay that is a broker.
 * @param relays the relays of all nodes
 */
export function brokersAmong(
  relays: readonly string[],
  broker: Broker | null,
): Record<string, Broker["kind"]> {
  if (broker === null) return {};
  const isBroker = (relay: string) => broker.isOnRelays || relay === brokerName(broker);
  return Object.fromEntries(relays.filter(isBroker).map((relay) => [relay, broker.kind]));
}

/**
 * Chooses up to two relays for a host. Unless its entry names both, the second is at another provider if possible, so
 * that they do not fail together.
 * @param candidates the relays that the host may use, in order of preference
 * @param namedCount how many of them the host's entry names
 */
export function chooseMailboxes(
  candidates: readonly string[],
  namedCount: number,
  providerOf: (node: string) => string | undefined,
): string[] {
  const [first, ...others] = candidates;
  if (first === undefined) return [];
  const atOtherProvider = others.find((node) => providerOf(node) !== providerOf(first));
  const second = namedCount >= MAX_MAILBOXES ? others[0] : (atOtherProvider ?? others[0]);
  return second === undefined ? [first] : [first, second];
}

/** Puts an external broker first in the list, if there is one. A relay host remains as the fallback. */
export function withBroker(broker: Broker | null, mailboxes: readonly string[]): string[] {
  if (broker === null || broker.isOnRelays) return [...mailboxes];
  return [brokerName(broker), ...mailboxes].slice(0, MAX_MAILBOXES);
}
