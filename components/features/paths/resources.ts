/** The paths of a run; also used when paths are off. */

import * as pulumi from "@pulumi/pulumi";
import { type Inventory } from "../../../hosts/inventory";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type FleetConfig } from "../../fleet/run/fleetConfig";
import { type PreviousRun } from "../../fleet/run/previousRun";
import { brokerOf } from "../../fleet/settings/features/relay";
import { type Standby } from "../../fleet/settings/features/standby";
import { assignLeader } from "../../fleet/state/leader";
import { formatNodes, listNodes, withoutUrls } from "../../fleet/state/nodes/list";
import { reusedNumbers } from "../../fleet/state/nodes/numbers";
import { type KnownAddresses } from "../../fleet/state/nodes/routes";
import { type HostPart } from "../../host/spec";
import { fenceOf } from "../failover/fence";
import { type FleetIdentity } from "../identity/resources/fleetIdentity";
import { libraryTools } from "../relay/libraries";
import { RELAY_LOGINS } from "../relay/part";
import { ACCESS_TOKEN } from "../tunnels/part";
import { planTunnels } from "../tunnels/plan";
import { forwarderContents, forwarderPart } from "./part";

export interface FleetPaths {
  /** Returns the host's forwarder with its files; undefined if paths are off. */
  part(host: DeployHostPlan): HostPart | undefined;
  /** Texts by digest that are staged with the agent. */
  readonly staged: ReadonlyMap<string, string>;
  /** Renders the list of nodes again, after the probe. @returns true if it has changed */
  revise?(): boolean;
}

/** Who is admitted; empty without forwarders. */
export interface Admission {
  readonly identity?: FleetIdentity | undefined;
  /** The list's `guests`. */
  readonly guests?: object | undefined;
  /** Returns the tunnels' URLs that the list leaves out, because they do not exist. */
  readonly missingUrls?: () => readonly string[];
  /** Returns the standby, which the leader's fence names. It may change after the probe. */
  readonly standby?: () => Standby | null;
}

/** Ends the program without a stack trace. */
export class NumberError extends pulumi.RunError {}

/**
 * @param previous numbers of earlier runs' nodes
 * @param now ISO 8601
 * @throws NumberError if a number is or was another node's, because daemons would confuse the two
 */
export function openPaths(
  config: FleetConfig,
  plan: FleetPlan,
  { fleet }: Pick<Inventory, "fleet">,
  previous: Pick<PreviousRun, "numbers" | "leftNumbers" | "leader">,
  now: string,
  { identity, guests, missingUrls = () => [], standby = () => null }: Admission = {},
): FleetPaths {
  const { paths: settings } = config;
  if (!settings || !identity) return { part: () => undefined, staged: new Map() };
  const reused = reusedNumbers(plan, previous, now);
  if (reused.length > 0) throw new NumberError(reused.join("\n"));
  const known = {
    ...urlsOf(config, plan, fleet?.cloudflareEndpoint ?? null),
    // Without their addresses, which are known only after the hosts have joined during the run.
    joins: config.tailnet !== null,
    broker: brokerOf(config.relay),
    statesMethods: fleet?.statesMethods,
  };
  const { term } = assignLeader(plan.coordinator, previous.leader);
  const staged = new Map<string, string>();
  const render = () => {
    const planned = listNodes(plan, known, term, fenceOf({ ...config, standby: standby() }, plan));
    const routes = withoutUrls(planned, missingUrls());
    const list = identity.complete({ ...routes, head: { ...routes.head, guests } });
    const texts = { nodes: formatNodes(list, false), learning: formatNodes(list, true) };
    for (const nodes of Object.values(texts))
      for (const [digest, text] of forwarderContents({ nodes })) staged.set(digest, text);
    return texts;
  };
  let lists = render();
  return {
    staged,
    revise() {
      const before = lists.nodes;
      lists = render();
      return lists.nodes !== before;
    },
    part: (host) =>
      forwarderPart(host, {
        settings,
        nodes: host.entryOnly ? lists.learning : lists.nodes,
        identity: identity.of(host),
        tailnet: config.tailnet || host.addresses.tailscale !== null ? host.networking : "none",
        accessFile: config.cloudflare?.access ? ACCESS_TOKEN : null,
        brokersFile: brokerOf(config.relay) ? RELAY_LOGINS : null,
        libraries: known.broker ? libraryTools(known.broker.kind) : [],
        servesEntry: plan.entry.includes(host.name),
        tracksJobs: config.busyWorkers === "drain",
      }),
  };
}

/** Returns the URLs of this stack's tunnels, or the inventory's entry if there are none. */
function urlsOf(
  { cloudflare }: FleetConfig,
  plan: FleetPlan,
  endpoint: string | null,
): KnownAddresses {
  if (!cloudflare) return { nodes: {}, entry: endpoint };
  const { nodes, entry } = planTunnels(plan, cloudflare);
  return {
    nodes: Object.fromEntries([...nodes].map(([name, { url }]) => [name, url])),
    entry: entry?.url ?? endpoint,
  };
}
