/** Chooses the relays over which others reach a node without another path. */

/** A node has two relays, so that one may fail; more would only cost connections. */
const MAX_MAILBOXES = 2;

/** A message broker that passes the relayed streams on, instead of the path forwarders. */
export interface Broker {
  readonly kind: "nats" | "redis" | "rabbitmq";
  /** True if the stack runs one on each relay; otherwise it is the user's own. */
  readonly isOnRelays: boolean;
}

/** Returns the name that the user's own broker has among the relays; no host can have it. */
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
 * @param order relays that the host may use, preferred first
 * @param named how many of them the host names itself
 * @param providerOf the second relay should be at another provider, so that both do not fail together
 */
export function chooseMailboxes(
  order: readonly string[],
  named: number,
  providerOf: (node: string) => string | undefined,
): string[] {
  const [first, ...others] = order;
  if (first === undefined) return [];
  const apart = others.find((node) => providerOf(node) !== providerOf(first));
  const second = named >= MAX_MAILBOXES ? others[0] : (apart ?? others[0]);
  return second === undefined ? [first] : [first, second];
}

/** Puts the user's own broker first; a relay of the fleet takes over where it fails. */
export function withBroker(broker: Broker | null, mailboxes: readonly string[]): string[] {
  if (broker === null || broker.isOnRelays) return [...mailboxes];
  return [brokerName(broker), ...mailboxes].slice(0, MAX_MAILBOXES);
}
