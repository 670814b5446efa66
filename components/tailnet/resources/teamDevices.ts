/** The devices that the team has joined, in one run: which of them are tagged, admitted by address, and remembered. */

import { networkInterfaces } from "node:os";
import { isTailnetIPv4 } from "../../../hosts/fields";
import { type DeployHostPlan, type HostPlan } from "../../../hosts/plan/types";
import { findProvider } from "../../../hosts/providers";
import { matchesLimit } from "../../fleet/limit";
import { type RunEnd, type RunStart } from "../../fleet/resources/feature";
import { isActivated } from "../../fleet/resources/task";
import { type TailnetSettings } from "../../fleet/settings/features/tailnet";
import { type TailnetState, type TeamDevice } from "../../fleet/state/tailnet";
import { type Facts } from "../../host/facts";
import { type JoinSpec } from "../../host/join";
import { isForeign, machineOf } from "../../host/machine";
import { idOf, allPeers, findHostDevices, type HostDevices } from "../hostDevices";
import { type AdmittedDevice } from "../policy";
import { type Survey } from "../survey";
import { fleetTags } from "../tags";
import { tagOf } from "../../../hosts/plan/fleetId";
import { fleetsIn } from "../otherFleets";
import { type Device } from "../api";
import { CLAIM_HOSTS, isSet } from "../../fleet/overrides";

export class TeamDevices {
  /** The devices of all nodes, the fleet's own too. */
  readonly hosts: HostDevices;
  /** The tailnet addresses of the machine that makes the run. */
  readonly operator: readonly string[];
  private readonly tags: readonly string[];

  /** @param seen is empty before the probe */
  constructor(
    private readonly start: RunStart,
    private readonly settings: TailnetSettings,
    private readonly survey: Survey,
    private readonly seen: ReadonlyMap<string, Facts | undefined> = new Map(),
  ) {
    const { plan, inventory, previous } = start;
    this.tags = fleetTags(
      plan,
      Object.keys(settings.classes).map((name) => tagOf(name, plan.fleetId)),
    );
    this.operator = operatorAddresses(start, seen);
    const othersTags = fleetsIn(survey).flatMap(({ fleetId, tagOwners }) =>
      fleetId === plan.fleetId ? [] : Object.keys(tagOwners),
    );
    // The device of a host that this run takes from another fleet is known by its probe.
    const probed = [...seen.values()].map((facts) => facts?.tailnet?.nodeId);
    const mayBeOurs = (device: Device): boolean =>
      !device.tags.some((tag) => othersTags.includes(tag)) ||
      (isSet(CLAIM_HOSTS) && probed.includes(idOf(device)));
    this.hosts = findHostDevices({
      plan,
      seen,
      fleetTags: this.tags,
      operator: this.operator,
      tagsOnTakeover: this.tagsOnTakeover,
      written: new Map(
        [...(inventory.fleet?.hosts ?? [])].map(([name, host]) => [name, host.tailnetAddress]),
      ),
      devices: "value" in survey.devices ? survey.devices.value.filter(mayBeOurs) : null,
      last: { ...previous, teamDevices: previous.tailnet.teamDevices ?? {} },
    });
  }

  /** True if a version before 0.8.0 has set up this stack's tailnet. There, `p2p:takeover` also tags. */
  private get tagsOnTakeover(): boolean {
    const { config, previous } = this.start;
    return Boolean(config.scope.lastOutputs["tailnet"]) && !previous.tailnet.tagsOnRequest;
  }

  mayTag(host: string): boolean {
    const { tagHosts } = this.settings;
    if (tagHosts === undefined) return this.tagsOnTakeover && this.start.config.takeover;
    return tagHosts.length > 0 && matchesLimit(host, tagHosts);
  }

  /** Returns what `join` leaves alone on a host that runs its own tailscaled. */
  ownLogin({ name, addresses }: DeployHostPlan): Pick<JoinSpec, "ownLogin" | "keepsName"> {
    const facts = this.seen.get(name);
    if (!facts?.tailnet || !isForeign(machineOf(facts, this.start.previous.machines[name])))
      return {};
    const { backend, addresses: own, hadLogin, loggedIn } = facts.tailnet;
    const isLoggedIn = own.length > 0;
    const tags = (isLoggedIn ? facts.tailnet : this.start.previous.devices[name])?.tags ?? [];
    // A device of another tailnet is not found at the API, and neither is an expired one without `tailscale_ip`.
    const hasOwner =
      (isLoggedIn || hadLogin) && !loggedIn && !tags.some((tag) => this.tags.includes(tag));
    const isTeams = this.hosts.get(name)?.isTeams ?? hasOwner;
    if (this.mayTag(name) && (isTeams || isLoggedIn)) {
      // Without its address in the inventory, forwarders find a device by the host's name.
      const keepsName =
        this.settings.tagHosts !== undefined && own.includes(addresses.tailscale ?? "");
      return { ownLogin: "replace", keepsName };
    }
    return isTeams || backend === null ? { ownLogin: "keep", keepsName: true } : {};
  }

  /** Returns the devices that the policy admits by their addresses. */
  admitted(): AdmittedDevice[] {
    const { config, plan } = this.start;
    const isUninstalled = config.state === "absent";
    const staying = [...this.hosts].flatMap(([host, { peer, confirmed, isTeams, machine }]) => {
      // The old daemons also come back on hosts that an earlier version has tagged.
      if (confirmed.length === 0 || !(isTeams || (isUninstalled && isForeign(machine)))) return [];
      const planned = plan.hosts.get(host);
      const isUserspace =
        machine?.ownTailscaled?.userspace ??
        (planned?.action === "deploy" && planned.networking === "userspace");
      return {
        host,
        addresses: confirmed,
        isTagged: this.mayTag(host) || peer.tags.some((tag) => this.tags.includes(tag)),
        hidesDaemon: isUserspace && !isUninstalled,
      };
    });
    const leftOut = this.leftOut().map(([host, { addresses }]) => ({
      host,
      addresses,
      isTagged: false,
      hidesDaemon: true,
    }));
    return [...staying, ...leftOut];
  }

  /** Returns the hosts that have left, but are outside this run, and so lose nothing yet. */
  private leftOut(): [string, TeamDevice][] {
    const { previous, partial } = this.start;
    return Object.entries(previous.tailnet.teamDevices ?? {}).filter(
      ([name]) => !this.hosts.has(name) && partial.leavesOut(name),
    );
  }

  /** Returns the hosts that have another device now, with the name of the former one, which is still in the tailnet. */
  formerDevices(): string[] {
    const others = allPeers(this.survey, this.hosts).filter(({ name }) => !this.hosts.has(name));
    return Object.entries(this.start.previous.tailnet.teamDevices ?? {}).flatMap(
      ([host, { addresses }]) => {
        const former = others.find((peer) => peer.addresses[0] === addresses[0]);
        return former && this.hosts.has(host) ? `${host} (${former.name})` : [];
      },
    );
  }

  /** Returns what the next run has to know. */
  state({ results }: RunEnd): Pick<TailnetState, "teamDevices" | "tagsOnRequest"> {
    const { plan, previous } = this.start;
    const staying = [...this.hosts]
      .filter(([, { isTeams, confirmed }]) => isTeams && confirmed.length > 0)
      .map(([name, { confirmed, id }]): [string, TeamDevice] => {
        const last = previous.tailnet.teamDevices?.[name];
        const isDeployed =
          Boolean(this.seen.get(name)?.release.good) || isActivated(results.get(name));
        const kept = last?.addresses[0] === confirmed[0] ? last?.rentalId : undefined;
        const rentalId =
          (isDeployed && isRentedContainer(plan.hosts.get(name)) ? id : undefined) ?? kept;
        return [name, { addresses: confirmed, ...(rentalId && { rentalId }) }];
      });
    const devices = [...staying, ...this.leftOut()];
    return {
      ...(devices.length > 0 && { teamDevices: Object.fromEntries(devices) }),
      ...(!this.tagsOnTakeover && { tagsOnRequest: true }),
    };
  }
}

function isRentedContainer(host: HostPlan | undefined): boolean {
  if (host?.action !== "deploy") return false;
  return (
    Boolean(findProvider(host.provider)?.container) || (host.container && host.provider !== "local")
  );
}

/** Returns this machine's own tailnet addresses, and those from which hosts see it log in. */
function operatorAddresses(
  { plan }: RunStart,
  seen: ReadonlyMap<string, Facts | undefined>,
): string[] {
  const local = Object.values(networkInterfaces()).flatMap((entries = []) =>
    entries.map(({ address }) => address),
  );
  const reported = [...seen].flatMap(([name, facts]) =>
    plan.hosts.get(name)?.connection?.jump ? [] : (facts?.sshSession?.tailnetPeer ?? []),
  );
  return [...new Set([...reported, ...local.filter(isTailnetIPv4)])];
}
