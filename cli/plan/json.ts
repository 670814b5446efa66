/** Builds the stable JSON of `fleet plan --json` (docs/reference/json.md), in which every host has the same keys. */

import { type Division } from "../../components/fleet/run/shard/parts";
import { hasLogin, maskLogins } from "../../hosts/logins";
import { NO_ADDRESSES } from "../../hosts/plan/addresses";
import { shownAction } from "../../hosts/plan/selfManaged";
import { type FleetPlan, type HostPlan } from "../../hosts/plan/types";
import { shownValue } from "../../hosts/secrets";

export function planJson(plan: FleetPlan): object {
  const isRelayed = plan.hosts
    .values()
    .some((host) => host.action === "deploy" && host.mailboxes.length > 0);
  // Omitted without `p2p:relay`, so that the plan of such a fleet keeps its format.
  const unused = isRelayed ? {} : { mailboxes: undefined };
  const openRelays = [...plan.hosts.values()].flatMap((host) =>
    host.action === "deploy" && host.openRelay ? host.name : [],
  );
  return {
    hosts: Object.fromEntries(
      [...plan.hosts].map(([name, host]) => [name, { ...hostJson(host), ...unused }]),
    ),
    voters: plan.voters,
    relays: plan.relays,
    ...(openRelays.length > 0 && { openRelays }),
    coordinator: plan.coordinator,
    entry: plan.entry,
    methods: plan.methods,
  };
}

/** A field of a deployed host's plan is public only once it is listed here. */
const PUBLIC_FIELDS = [
  "reason",
  "provider",
  "number",
  "action",
  "connection",
  "supervisor",
  "container",
  "networking",
  "transport",
  "home",
  "aiServicePath",
  "interpreter",
  "loopback",
  "port",
  "networkPort",
  "directPort",
  "forwarded",
  "methods",
  "listen",
  "exposure",
  "advertise",
  "addresses",
  "planned",
  "entryOnly",
  "peers",
  "peerAddresses",
  "relayAddresses",
  "seeds",
  "relay",
  "relayReason",
  "relays",
  "mailboxes",
  "relayHub",
  "voter",
  "voterHosts",
  "coordinator",
  "authKey",
  "nodeConf",
] as const;

function hostJson(host: HostPlan): object {
  const { action, reason, provider, number } = host;
  if (host.action !== "deploy")
    return {
      action,
      reason,
      provider,
      number,
      leaving: host.leaving,
      ...IDLE,
      connection: host.connection,
    };
  return {
    ...Object.fromEntries(PUBLIC_FIELDS.map((field) => [field, host[field]])),
    environment: Object.fromEntries(
      Object.entries(host.environment).map(([name, value]) => [
        name,
        hasLogin(value) ? maskLogins(value) : shownValue(name, value),
      ]),
    ),
    action: shownAction(host),
    connection: host.connection.host === "" ? null : host.connection,
    leaving: false,
    transport: host.transport.kind,
    transportReason: host.transport.reason,
  };
}

/** A host that is not deployed has these empty values. */
const IDLE = {
  supervisor: null,
  transport: null,
  transportReason: null,
  networking: null,
  container: null,
  connection: null,
  home: null,
  aiServicePath: null,
  interpreter: null,
  loopback: null,
  port: null,
  networkPort: null,
  directPort: null,
  forwarded: false,
  methods: null,
  listen: null,
  exposure: null,
  advertise: null,
  addresses: NO_ADDRESSES,
  planned: [],
  entryOnly: false,
  peers: [],
  peerAddresses: [],
  relayAddresses: [],
  seeds: [],
  relay: false,
  relayReason: null,
  relays: [],
  mailboxes: [],
  relayHub: false,
  voter: false,
  voterHosts: {},
  coordinator: false,
  authKey: null,
  nodeConf: null,
  environment: null,
} as const;

/** Returns the key `shard`, which exists only if `p2p:shard` divides the fleet. `hosts` then has only this stack's. */
export function shardJson({ stack, voters, stacks }: Division): Record<string, unknown> {
  return { stack, voters, stacks };
}
