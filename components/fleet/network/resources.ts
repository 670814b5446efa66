/**
 * Holds a change of the relays or of our firewall that would cut nodes off. The run then goes on with the choices of the
 * last one. No host is held, so whatever revokes access still takes effect.
 */

import { isDeepStrictEqual } from "node:util";
import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { loadInventory } from "../../../hosts/inventory";
import { pathKeysOf } from "../../../hosts/pathKeys";
import { type Network } from "../../../hosts/plan/reach";
import { askHosts } from "../../host/probe/askHosts";
import { hostList } from "../../shared/hostList";
import { ALLOW_CUT_OFF, CUT_OFF_OVERRIDE, isSet } from "../common/overrides";
import { condition } from "../conditions/catalogue";
import { type Notice, notice, withAdvice } from "../conditions/notice";
import { fixThenUp } from "../conditions/step";
import { ConfigError } from "../resources/config";
import { wasDeployed } from "../run/dropped";
import { type FleetConfig } from "../run/fleetConfig";
import { type RunStart } from "../run/hooks";
import { withoutRevoked } from "../run/withoutRevoked";
import { brokerOf } from "../settings/features/relay";
import { planOptionsOf } from "../settings/planOptions";
import { type NetworkChoices, type NetworkState } from "../state/network";
import { type LostPath, lostPaths, type NetworkChange } from "./lostPaths";

const NETWORK_CUT_OFF = condition({
  code: "network-cut-off",
  light: "red",
  text: "A change of the relays or our firewall may cut nodes off.",
  remedy: "give them another path first, or use --allow-cut-off",
  step: () => fixThenUp("Give the hosts that would be cut off another path"),
});

const SHOWN_HOSTS = 5;

type Choices = Pick<RunStart, "config" | "inventory" | "plan">;

/** Returns the state after a run that has applied its choices. */
export function networkStateOf(
  { config, previous, partial }: RunStart,
  fleet: CheckedInventory,
): NetworkState {
  const applied = choicesOf(config, fleet);
  const earlier = recordedChoices(previous.network).filter(
    (one) => !isDeepStrictEqual(one, applied),
  );
  return partial.isPartial && earlier.length > 0 ? { ...applied, earlier } : applied;
}

/** Returns the choices that hosts may have, the newest first. */
function recordedChoices(state: NetworkState | undefined): NetworkChoices[] {
  if (!state) return [];
  const { earlier = [], ...last } = state;
  return [last, ...earlier];
}

function choicesOf(
  { relay, paths, firewall }: FleetConfig,
  fleet: CheckedInventory,
): NetworkChoices {
  const off =
    firewall && Object.keys(firewall.hosts).filter((one) => firewall.hosts[one] === "off");
  return {
    relay,
    paths: relay && paths,
    withoutFirewall: off ?? "all",
    inventory: pathKeysOf(fleet),
  };
}

/**
 * Returns undefined if nobody is cut off, and otherwise the notice, with the choices to use unless that is allowed.
 * @throws ConfigError if the last choices have to stay, but their secret has gone
 */
export async function guardNetwork(
  start: RunStart,
): Promise<{ kept?: Choices; notice: Notice } | undefined> {
  const [last, ...earlier] = recordedChoices(start.previous.network);
  const kept = last && planWith(last, start);
  if (!kept) return undefined;
  const ofLeftOut = start.partial.isPartial
    ? earlier.flatMap((one) => planWith(one, start) ?? [])
    : [];
  const silent = await findSilentRelays(kept, start);
  const lost = [kept, ...ofLeftOut].flatMap((before) => lostPaths(changeOf(before, start, silent)));
  if (lost.length === 0) return undefined;
  const what = `the change of ${changedChoices(kept, start).join(" and ")}`;
  const loss = describeLoss(lost) + describeSilence(silent);
  if (isSet(ALLOW_CUT_OFF))
    return { notice: { light: "green", reason: `as you have allowed, ${what} ${loss}` } };
  const remedy = start.partial.isPartial
    ? "Run up on all hosts, or give these nodes another path first"
    : "Undo it, or give these nodes another path first, such as the tailnet";
  const secret = missingSecret(kept.config, start.config);
  if (secret !== undefined)
    throw new ConfigError(
      `${what} ${loss}, and the present paths need the former p2p:${secret}, so nothing was changed: no host was retired, and no key revoked. Set that secret again, and up applies everything except this change. ${CUT_OFF_OVERRIDE}`,
    );
  const held = notice(NETWORK_CUT_OFF, `${what} is held, because it ${loss}`);
  const or = [{ advice: "accept that they lose contact", up: { variables: [ALLOW_CUT_OFF] } }];
  const step = { ...fixThenUp(remedy), or };
  return { kept, notice: withAdvice(held, `. ${remedy}. ${CUT_OFF_OVERRIDE}`, step) };
}

/** Plans today's hosts with an earlier run's choices. It returns undefined if those are the same. */
function planWith(last: NetworkChoices, start: RunStart): Choices | undefined {
  const { config: wanted, inventory, previous, text } = start;
  const { leader } = previous;
  if (!inventory.fleet || wanted.state === "absent") return undefined;
  if (isDeepStrictEqual(last, choicesOf(wanted, inventory.fleet))) return undefined;
  const config: FleetConfig = {
    ...wanted,
    relay: last.relay ?? null,
    paths: wanted.paths ?? last.paths ?? null,
    firewall: firewallWithout(wanted, last.withoutFirewall),
  };
  const options = planOptionsOf({ ...config, failedOver: leader?.failover });
  const loaded = loadInventory(text, config.inventory, { ...options, pathKeys: last.inventory });
  const { plan, fleet } = withoutRevoked(loaded, options, start.revoked);
  return plan && { config, plan, inventory: { ...inventory, plan, fleet } };
}

function firewallWithout(
  { firewall }: FleetConfig,
  hosts: NetworkState["withoutFirewall"],
): FleetConfig["firewall"] {
  if (firewall === null || hosts === "all") return null;
  const off = Object.fromEntries(hosts.map((name) => [name, "off"] as const));
  return { ...firewall, hosts: { ...firewall.hosts, ...off } };
}

/** Asks the future relays of the nodes that lose one, and returns those on which this run could set nothing up. */
async function findSilentRelays(
  kept: Choices,
  { config, connector, plan }: RunStart,
): Promise<string[]> {
  if (!config.probe) return [];
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const needed = deployed.flatMap(({ name, mailboxes }) => {
    const before = kept.plan.hosts.get(name);
    const present = before?.action === "deploy" ? before.mailboxes : [];
    return present.every((relay) => mailboxes.includes(relay)) ? [] : mailboxes;
  });
  const relays = deployed.filter(({ name, selfManaged }) => needed.includes(name) && !selfManaged);
  const answers = await askHosts(relays, connector, config);
  return relays.flatMap(({ name }) => {
    const facts = answers.get(name);
    // Without Python, the probe cannot tell whether the login gets root.
    return facts?.elevated || facts?.python === null ? [] : name;
  });
}

function changeOf(kept: Choices, start: RunStart, silentRelays: readonly string[]): NetworkChange {
  const { previous, shardPlan, partial } = start;
  const networkOf = ({ config, plan }: Choices): Network => ({
    plan,
    firewall: config.firewall,
    broker: brokerOf(config.relay),
  });
  const serverOf = ({ config: { relay } }: Choices): string =>
    relay && brokerOf(relay)?.isOnRelays ? `${relay.kind}:${relay.port}` : "forwarder";
  const knownRelays = serverOf(kept) === serverOf(start) ? "present" : "none";
  const isElsewhere = (name: string): boolean => !shardPlan.hosts.has(name);
  return {
    before: networkOf(kept),
    after: networkOf(start),
    isRunning: (name) => isElsewhere(name) || wasDeployed(previous.hosts[name]),
    unproven: ({ name, planned, addresses }) => {
      const device = previous.devices[name] ?? previous.tailnet.teamDevices?.[name];
      const hasJoined = addresses.tailscale !== null || device || isElsewhere(name);
      if (planned.includes("tailscale") && !hasJoined) return "tailscale";
      return planned.includes("cloudflare") && !previous.tunnels ? "cloudflare" : undefined;
    },
    usableRelays: partial.isPartial ? knownRelays : "all",
    silentRelays,
  };
}

function changedChoices(kept: Choices, start: RunStart): string[] {
  const readers: Record<string, (choices: Choices) => unknown> = {
    "p2p:relay": ({ config }) => config.relay,
    "p2p:firewall": ({ config }) => config.firewall,
    "the inventory's relays or methods": ({ inventory: { fleet } }) => fleet && pathKeysOf(fleet),
  };
  return Object.entries(readers).flatMap(([name, read]) =>
    isDeepStrictEqual(read(kept), read(start)) ? [] : name,
  );
}

function describeLoss(lost: readonly LostPath[]): string {
  const ends = (end: "from" | "to"): string =>
    hostList([...new Set(lost.map((path) => path[end]))].sort(), SHOWN_HOSTS);
  const paths = `the last path from ${ends("from")} to ${ends("to")}`;
  return lost.some(({ isDropped }) => isDropped)
    ? `may cut ${paths}: our firewall would drop nodes behind NAT, unless p2p:firewall.allow has their outgoing addresses`
    : `would cut ${paths}`;
}

function describeSilence(relays: readonly string[]): string {
  return relays.length === 0
    ? ""
    : ` (this run cannot reach ${hostList(relays, SHOWN_HOSTS)}, which would relay)`;
}

function missingSecret(kept: FleetConfig, wanted: FleetConfig): string | undefined {
  const [broker, next] = [brokerOf(kept.relay), brokerOf(wanted.relay)];
  if (broker?.isOnRelays && !kept.relaySecret) return "relaySecret";
  const hasOtherUrl = next?.isOnRelays === false && next.kind !== broker?.kind;
  if (broker?.isOnRelays === false && (!kept.relayUrl || hasOtherUrl)) return "relayUrl";
  return kept.paths && !kept.identitySecret ? "identitySecret" : undefined;
}
