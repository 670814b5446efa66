/** With `p2p:relay`, nodes that nobody can dial are reached over a relay. It is off unless it is turned on. */

import * as z from "zod";
import { type Broker } from "../../../../hosts/plan/mailboxes";
import { checksums, choice, count, flag, isTurnedOff, mapping, optional, text } from "../kinds";

const VERSION = "a version such as 2.10.29, 2.2.0 or newer";

const nats = mapping(
  {
    // The first release that says when nobody listens.
    version: text(/^(2\.([2-9]|\d\d+)|[3-9]\.\d+)\.\d+$/, VERSION),
    sha256: checksums,
  },
  "version and sha256 of the release that relays run",
);

/** A release of nats-server's, as relays download it. */
export type NatsArchive = z.output<typeof nats>;

/** Returns the schema of a Debian package whose version matches the pattern. */
function debian(pattern: RegExp, example: string) {
  const version = text(pattern, `a version of Debian's package such as ${example}`);
  const hosts = z.record(z.string(), version, "a mapping of host names to versions").optional();
  return optional(mapping({ version, hosts }, "version of the package that relays run"));
}

// Of Redis, the first with rules for single channels.
const REDIS = /^(\d+:)?([7-9]|\d\d+)\.[0-9A-Za-z.+~-]+$/;
const RABBITMQ = /^(\d+:)?([4-9]|3\.([89]|\d\d+))\.[0-9A-Za-z.+~-]+$/;

const keys = {
  enabled: flag(true).meta({ description: "`false` turns it off without deleting the settings." }),
  kind: choice("own", "nats", "redis", "rabbitmq").meta({
    description:
      "`own`: the forwarders of relay-capable hosts relay the traffic. `nats`, `redis`, `rabbitmq`: a broker of that kind does.",
  }),
  open: flag(false).meta({
    description:
      "`true`: our own relays admit nodes from any address, and every node gets a path over them. It opens their forwarders' port. `p2p:relay: open` is short for it.",
  }),
  nats: optional(nats).meta({
    description:
      "With `kind: nats`: `{version, sha256: {x86_64, aarch64}}` of the nats-server that relay-capable hosts run. They download it from the vendor, or from your mirror if `p2p:mirror` is set.",
    unset: "your own server at `p2p:relayUrl`",
  }),
  redis: debian(REDIS, "5:7.0.15-1~deb12u10, 7.0 or newer").meta({
    description:
      "With `kind: redis`: `{version, hosts}` of Debian's `redis-server` that relay-capable hosts run; `hosts` maps a relay with another system to its own version. They need apt, and get it from their own package sources, or from `p2p:aptMirror`.",
    unset: "your own server at `p2p:relayUrl`",
  }),
  rabbitmq: debian(RABBITMQ, "3.10.8-1.1+deb12u1, 3.8 or newer").meta({
    description: "With `kind: rabbitmq`: `{version, hosts}` of Debian's `rabbitmq-server` package.",
    unset: "your own server at `p2p:relayUrl`",
  }),
  port: count(8776, 65_535, "a TCP port").meta({
    description: "Port of the brokers that the stack runs.",
  }),
};

/** These are the relay's settings while it is on. */
export type RelaySettings = Omit<z.output<z.ZodObject<typeof keys>>, "enabled" | "open"> & {
  readonly open?: true;
};

/** Returns the kind of broker that relays run, or null if the path forwarders are the relays. */
export function brokerOf(relay: RelaySettings | null): Broker | null {
  if (relay === null || relay.kind === "own") return null;
  return { kind: relay.kind, isOnRelays: relay[relay.kind] !== null };
}

const OWN: RelaySettings = { kind: "own", nats: null, redis: null, rabbitmq: null, port: 8776 };

export const relay = z
  .preprocess(
    (value) => (isTurnedOff(value) ? "off" : value),
    z.union(
      [
        z.literal(["on", "true", true]).transform(() => OWN),
        z.literal("open").transform((): RelaySettings => ({ ...OWN, open: true })),
        z.literal(["off", "false", false]).transform(() => null),
        mapping(keys).transform(({ kind, open, nats, redis, rabbitmq, port }): RelaySettings => ({
          kind,
          ...(open && { open }),
          nats,
          redis,
          rabbitmq,
          port,
        })),
      ],
      "open, on, off or a mapping with kind",
    ),
  )
  .prefault("off");

export const relaySettings = {
  relay: relay.meta({
    description:
      "`open`: nodes behind NAT get their traffic through relay hosts; with `on`, those admit only known addresses ([docs/network/relay.md](docs/network/relay.md)).",
  }),
};
