/** Forwarders of nodes with outgoing connections only, and of their relays. */

import { loopbackAddress } from "../../../../hosts/plan/number";
import { eventually } from "../../../eventually";
import {
  ask,
  type Ask,
  type Answer,
  type BrokerLogin,
  daemon,
  type Daemon,
  type Forwarder,
  type ForwarderOptions,
  forwarder,
  freeNumber,
  freePort,
  link,
  type Link,
  type NodeEntry,
} from "../paths/forwarders";

export interface Member {
  readonly name: string;
  readonly forwarder: Forwarder;
  readonly daemon: Daemon;
  /** Link to its forwarder; only relays accept connections. */
  readonly way: Link;
  /** Address at which this member reaches another one. */
  at(peer: string): { readonly host: string; readonly port: number };
  /** A request from this member's daemon to another one. */
  ask(peer: string, request?: Ask): Promise<Answer>;
}

/**
 * These are the product's own times, for tests that expect every request to survive a flood or a lost connection. With TLS,
 * Redis 7.0 also ends a connection when a reader is slow ("bad length" in its log).
 */
export const PATIENT = { timeoutSeconds: 3, holdSeconds: 9 };

export interface RelayedOptions {
  readonly relays?: readonly string[];
  readonly nodes?: readonly string[];
  /** Brokers used as relays, after the relays that are nodes: each node's credentials. */
  readonly brokers?: Readonly<
    Record<string, { readonly kind: string; readonly loginOf: (node: string) => BrokerLogin }>
  >;
  readonly own?: Record<string, unknown>;
  readonly handle?: Parameters<typeof daemon>[0];
  /** Further options of single forwarders, by name. */
  readonly forwarders?: Readonly<Record<string, Partial<ForwarderOptions>>>;
}

/** Starts all of them; every node is connected to every relay, in the order of their names. */
export async function relayed(options: RelayedOptions = {}): Promise<Record<string, Member>> {
  const { brokers, nodes = ["a", "b"], own = {}, handle } = options;
  const { relays = brokers ? [] : ["r1"] } = options;
  const mailboxes = [...relays, ...Object.keys(brokers ?? {})];
  const names = [...relays, ...nodes];
  const doors = new Map<string, { inbound: number; way: Link; number: number }>();
  for (const name of names) {
    const inbound = await freePort();
    doors.set(name, { inbound, way: await link(inbound), number: freeNumber() });
  }
  const members: Record<string, Member> = {};
  for (const name of names) {
    // All of them listen on this machine, with the same addresses but separate ports.
    const port = await freePort();
    const entries = [...doors].map(([other, { way, number }]): [string, NodeEntry] => [
      other,
      {
        number,
        port,
        watch: true,
        ...(relays.includes(other) ? { direct: `127.0.0.1:${way.port}` } : { relay: mailboxes }),
      },
    ]);
    const { inbound, way } = doors.get(name) as { inbound: number; way: Link };
    const theirs = await daemon(handle);
    const started = await forwarder({
      name,
      daemonPort: theirs.port,
      inbound,
      nodes: Object.fromEntries(entries),
      methods: ["direct", "relay"],
      own,
      ...(brokers ? { brokers: loginsOf(brokers, name) } : {}),
      ...options.forwarders?.[name],
    });
    const at = (peer: string) => ({
      host: loopbackAddress(doors.get(peer)?.number ?? 0),
      port,
    });
    members[name] = {
      name,
      forwarder: started,
      daemon: theirs,
      way,
      at,
      ask: (peer, request) => ask(at(peer).host, port, request),
    };
  }
  return members;
}

function loginsOf(brokers: NonNullable<RelayedOptions["brokers"]>, node: string) {
  const logins = Object.entries(brokers).map(([relay, { kind, loginOf }]) => [
    relay,
    { kind, login: loginOf(node) },
  ]);
  return Object.fromEntries(logins) as ForwarderOptions["brokers"];
}

/** Waits until a member is connected to a relay, or no longer connected to it. */
export function isAt(member: Member, relay: string, there = true): Promise<true> {
  return eventually(async () => {
    const events = await member.forwarder.events();
    const own = events.filter(
      ({ what, peer }) => what === "started" || (what === "relay" && peer === relay),
    );
    return (own.at(-1)?.reason === "connected") === there ? true : undefined;
  });
}
