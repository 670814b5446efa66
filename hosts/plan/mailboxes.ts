/** Chooses the relays over which others reach a node without another path. */

/** Two, so that one may fail; more would only cost connections. */
const MAX_MAILBOXES = 2;

/** What passes the streams on where the path forwarders do not. */
export interface Broker {
  readonly kind: "nats" | "redis" | "rabbitmq";
  /** The stack runs one on each relay; else it is the user's own. */
  readonly isOnRelays: boolean;
}

/** The name of the user's own broker among relays; no host can have it. */
export function brokerName({ kind }: Broker): string {
  return `broker:${kind}`;
}

/** What each relay is that is a broker. @param relays those of all nodes */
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

/** The user's own broker comes first; a relay of the fleet's takes over where it fails. */
export function withBroker(broker: Broker | null, mailboxes: readonly string[]): string[] {
  if (broker === null || broker.isOnRelays) return [...mailboxes];
  return [brokerName(broker), ...mailboxes].slice(0, MAX_MAILBOXES);
}
