/** Builds the recap's notices about node keys that expire soon, or whose expiry cannot be read. Pure. */

import { isGone } from "../../../../hosts/plan/action";
import { hasFolder } from "../../../../hosts/plan/selfManaged";
import { type HostPlan } from "../../../../hosts/plan/types";
import { type Notice } from "../../../fleet/conditions/notice";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { looksLikeTailnet } from "../../../host/join";
import { isForeign } from "../../../host/machine";
import { hostList } from "../../../shared/hostList";
import { renewalNotices } from "../../credentials/renewals/notice";
import { type Device } from "../api";
import { expiringNodeKeys, nodeKeyExpiry } from "../expiry";
import { type HostDevices } from "../hostDevices";

const SHOWN_HOSTS = 5;

/** Without `p2p:tailnet` the API is not asked, so there are no devices, and only the probe's facts count. */
export function nodeKeyNotices(
  { config, shardPlan, previous, now }: RunStart,
  { tasks }: RunEnd,
  devices: readonly Device[] = [],
  hostDevices: HostDevices = new Map(),
): Notice[] {
  const hosts = [...shardPlan.hosts.values()].filter(
    (host) => !isGone(host) && (host.action === "deploy" || hostDevices.has(host.name)),
  );
  const facts = new Map(hosts.map(({ name }) => [name, tasks.get(name)?.facts]));
  const addresses = new Map([...hostDevices].map(([name, { peer }]) => [name, peer.addresses[0]]));
  const teamDevices = previous.tailnet.teamDevices ?? {};
  // The devices that runs have joined are tagged, and so their keys do not expire by default. The team's own may:
  // the probe tells that, or else the inventory for a Mac, or else an earlier run for a host that is unreachable.
  const mayExpire = (host: HostPlan): boolean => {
    const { name } = host;
    const found = facts.get(name);
    // A tailscaled that is logged out has no key. `hadLogin` is true even if the key has expired, and is missing if the
    // host could not read it. A tailscaled that does not answer at all is then assumed to have a key.
    if (found?.tailnet)
      return !found.tailnet.ours && (found.tailnet.hadLogin ?? found.tailnet.backend === null);
    if (host.action === "deploy" && hasFolder(host))
      return (
        config.tailnet !== null ||
        host.addresses.tailscale !== null ||
        looksLikeTailnet(host.connection.host, undefined)
      );
    return !found && (isForeign(previous.machines[name]) || name in teamDevices);
  };
  const unknown = hosts
    .filter((host) => config.state === "present" && config.probe && mayExpire(host))
    .map(({ name }) => name)
    .filter((name) => nodeKeyExpiry(facts.get(name), addresses.get(name), devices) === undefined);
  const reason = `the expiry of the tailnet's node key of ${hostList(unknown, SHOWN_HOSTS)} cannot be read: check in Tailscale's admin console (Machines) that key expiry is off`;
  return [
    ...renewalNotices(expiringNodeKeys(facts, devices, addresses), now),
    ...(unknown.length === 0 ? [] : [{ light: "green", reason } as const]),
  ];
}
