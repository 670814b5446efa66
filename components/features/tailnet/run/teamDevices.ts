/**
 * Handles the devices that the team has added to the tailnet itself. It decides which of them get the fleet's tags,
 * which the policy admits by address, and what the next run has to remember about them.
 * Example: the team has logged gpu-1 in, so it keeps its login, and the policy admits its address. With `tagHosts:
 * gpu-*`, the run logs it in again with the fleet's tags.
 * Rules: components/features/tailnet/README.md
 */

import { isGone } from "../../../../hosts/plan/action";
import { tagOf } from "../../../../hosts/plan/fleetId";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { matchesLimit } from "../../../fleet/common/limit";
import { CLAIM_HOSTS, isSet } from "../../../fleet/common/overrides";
import { backboneOf } from "../../../fleet/rollout/uninstall";
import { wasDeployed } from "../../../fleet/run/dropped";
import { type RunStart } from "../../../fleet/run/hooks";
import { isDeferredAtOnce } from "../../../fleet/run/runningWork";
import { type TailnetSettings } from "../../../fleet/settings/features/tailnet";
import { type TailnetState, type TeamDevice } from "../../../fleet/state/tailnet";
import { type Facts } from "../../../host/facts";
import { isOverTailnet, type JoinSpec } from "../../../host/join";
import { isForeign, machineOf } from "../../../host/machine";
import { stringsIn } from "../access/selectors";
import { type Device } from "../api";
import { findHostDevices, type HostDevices } from "../hostDevices";
import { type TailnetEvidence, fleetMarks, markedEntries } from "../ownership/evidence";
import { type KnownDevice, knownDevices } from "../ownership/knownDevices";
import { ownerOf, sharesAny } from "../ownership/owner";
import { type AdmittedDevice } from "../policy";
import { type TailnetSurvey } from "../survey";
import { fleetTags, recordedTags } from "../tags";
import { evidenceOf } from "./evidence";
import { deviceTagsOf, type PolicyContext } from "./policy";

export class TeamDevices {
  /** The devices of all nodes, the fleet's own too. */
  readonly hosts: HostDevices;
  /** The tailnet addresses of the machine that makes the run. */
  readonly controllerAddresses: readonly string[];
  private readonly tags: readonly string[];
  private readonly tagsInUse: readonly string[];

  /** `factsByHost` has each host's facts, and is empty before the probe. */
  constructor(
    private readonly start: RunStart,
    private readonly settings: TailnetSettings,
    survey: TailnetSurvey,
    private readonly factsByHost: ReadonlyMap<string, Facts | undefined> = new Map(),
  ) {
    const { plan, previous } = start;
    this.tags = fleetTags(plan, [
      ...Object.keys(settings.classes).map((name) => tagOf(name, plan.fleetId)),
      ...recordedTags(plan, ["skip", "refused"], deviceTagsOf(previous)),
    ]);
    const evidence = evidenceOf(start, survey, factsByHost);
    this.controllerAddresses = evidence.operator;
    const known = knownDevices(evidence);
    this.tagsInUse = this.tagsThatStay(known, evidence);
    // Another fleet's device counts only if this run claims its host, and the probe has found it there.
    const marks = fleetMarks(evidence);
    const mayUse = (device: Device): boolean =>
      ownerOf({ kind: "device", device, isInUse: true }, marks) !== "other-stack" ||
      (isSet(CLAIM_HOSTS) &&
        known.some((one) => one.device === device && one.matchedBy === "report"));
    this.hosts = findHostDevices({
      ...evidence,
      known,
      hostReports: factsByHost,
      devices: evidence.devices?.filter(mayUse) ?? null,
      fleetTags: [...this.tags, ...this.tagsInUse],
      trustsFleetTags: this.trustsFleetTags,
    });
  }

  /**
   * Returns the tags that only the present policy admits, and that a device still needs because this run cannot log it
   * in again. That happens if its host is down, and has a corrected provider or is missing from a new state.
   */
  private tagsThatStay(known: readonly KnownDevice[], evidence: TailnetEvidence): string[] {
    const { config, plan, partial, previous } = this.start;
    const admitted =
      markedEntries(evidence)?.grants.flatMap(({ value }) => stringsIn(value["dst"])) ?? [];
    const canLogIn = (host: string): boolean => {
      const [facts, connection] = [this.factsByHost.get(host), plan.hosts.get(host)?.connection];
      if (!facts || !connection || partial.leavesOut(host)) return false;
      return !isOverTailnet(connection, facts) && (!isForeign(facts) || config.takeover);
    };
    // Without the API's list and a state, a host that does not answer may have any of them.
    const hasRecord = (host: string) => known.some((one) => one.host === host);
    const isBlind =
      evidence.devices === null &&
      [...plan.hosts.values()].some(
        (host) =>
          !isGone(host) &&
          !previous.hosts[host.name] &&
          !hasRecord(host.name) &&
          !canLogIn(host.name),
      );
    const needed = known
      .filter(
        ({ host, hasLeft, isFormer }) =>
          !hasLeft && !(isFormer && this.factsByHost.get(host)) && !canLogIn(host),
      )
      .filter(({ device }) => !sharesAny(device.addresses, admitted))
      .flatMap(({ device }) => device.tags);
    const planned = fleetTags(plan);
    return [...new Set(admitted)].filter(
      (tag) =>
        tag.startsWith("tag:") && !planned.includes(tag) && (isBlind || needed.includes(tag)),
    );
  }

  /** Returns what the policy has to admit besides the plan's tags. */
  forPolicy(): Pick<PolicyContext, "admitted" | "tagsInUse"> {
    return { admitted: this.admitted(), tagsInUse: this.tagsInUse };
  }

  /**
   * True if a version before 0.8.0 has set up this stack's tailnet. It gave the team's devices the fleet's tags in a
   * takeover, so there a device with such a tag counts as the fleet's.
   */
  private get trustsFleetTags(): boolean {
    const { config, previous } = this.start;
    return Boolean(config.scope.lastOutputs["tailnet"]) && !previous.tailnet.tagsOnRequest;
  }

  mayTag(host: string): boolean {
    const { tagHosts = [] } = this.settings;
    return tagHosts.length > 0 && matchesLimit(host, tagHosts);
  }

  /** Decides whether a host that runs its own tailscaled keeps its login and its device's name. */
  ownLogin({ name, addresses }: DeployHostPlan): Pick<JoinSpec, "ownLogin" | "keepsName"> {
    const facts = this.factsByHost.get(name);
    if (!facts?.tailnet || !isForeign(machineOf(facts, this.start.previous.machines[name])))
      return {};
    const {
      backend,
      addresses: deviceAddresses,
      hadLogin,
      loggedIn: wasLoggedInByUs,
    } = facts.tailnet;
    const isLoggedIn = deviceAddresses.length > 0;
    const tags = (isLoggedIn ? facts.tailnet : this.start.previous.devices[name])?.tags ?? [];
    const hasTeamLogin = (isLoggedIn || hadLogin) && !wasLoggedInByUs;
    const hasFleetTag = tags.some((tag) => this.tags.includes(tag));
    // This is the fallback for a device that the API does not show: one in another tailnet, or an expired one without
    // `tailscale_ip`.
    const looksLikeTeamDevice = hasTeamLogin && !hasFleetTag;
    const isTeamDevice = this.hosts.get(name)?.isTeamDevice ?? looksLikeTeamDevice;
    if (this.mayTag(name) && (isTeamDevice || isLoggedIn)) {
      // Without its address in the inventory, forwarders find a device by the host's name.
      const keepsName = deviceAddresses.includes(addresses.tailscale ?? "");
      return { ownLogin: "replace", keepsName };
    }
    return isTeamDevice || backend === null ? { ownLogin: "keep", keepsName: true } : {};
  }

  /** Returns the devices that the policy admits by their addresses. */
  admitted(): AdmittedDevice[] {
    const { config, plan } = this.start;
    const isUninstalled = config.state === "absent";
    const stayingDevices = [...this.hosts].flatMap(
      ([host, { peer, confirmed: confirmedAddresses, isTeamDevice, machine }]) => {
        // After an uninstall the team's old daemons need access again, even on devices that an earlier version has
        // tagged.
        const needsAdmission = isTeamDevice || (isUninstalled && isForeign(machine));
        if (confirmedAddresses.length === 0 || !needsAdmission) return [];
        const hostPlan = plan.hosts.get(host);
        const isUserspace =
          machine?.ownTailscaled?.userspace ??
          (hostPlan?.action === "deploy" && hostPlan.networking === "userspace");
        return {
          host,
          addresses: confirmedAddresses,
          isTagged: this.mayTag(host) || peer.tags.some((tag) => this.tags.includes(tag)),
          hidesDaemon: isUserspace && (!isUninstalled || this.mayKeepDaemon(host)),
        };
      },
    );
    const leftOut = this.leftOut().map(([host, { addresses }]) => ({
      host,
      addresses,
      isTagged: false,
      hidesDaemon: true,
    }));
    return [...stayingDevices, ...leftOut];
  }

  /** Returns the hosts that a later run has to uninstall. Nothing waits for a skipped one, which may never return. */
  stillInstalled(): string[] {
    const { plan, partial } = this.start;
    const staying = [...plan.hosts.values()].flatMap((host) =>
      isGone(host) || host.action === "skip" ? [] : host.name,
    );
    return [...new Set([...staying, ...partial.leftOut])].filter((host) =>
      this.mayKeepDaemon(host),
    );
  }

  /**
   * Returns whether a run that uninstalls the fleet leaves our daemon on a host. A self-managed node does not count,
   * because no run learns of its uninstall, and its port would stay closed for good.
   */
  private mayKeepDaemon(host: string): boolean {
    const { config, partial, plan, previous } = this.start;
    const planned = plan.hosts.get(host);
    if (planned?.action === "deploy" && planned.selfManaged) return false;
    const facts = this.factsByHost.get(host);
    const awaited = backboneOf(plan).includes(host) ? [...this.factsByHost.values()] : [facts];
    const isDeferred = awaited.some((one) => isDeferredAtOnce(one, config.rollout));
    return wasDeployed(previous.hosts[host]) && (!facts || partial.leavesOut(host) || isDeferred);
  }

  /**
   * Returns the devices of hosts that have left the fleet, but that this partial run omits. They keep their access
   * until a run includes them.
   */
  private leftOut(): [string, TeamDevice][] {
    const { previous, partial } = this.start;
    return Object.entries(previous.tailnet.teamDevices ?? {}).filter(
      ([name]) => !this.hosts.has(name) && partial.leavesOut(name),
    );
  }

  /** Returns what the next run has to know. */
  state(): Pick<TailnetState, "teamDevices" | "tagsOnRequest"> {
    const stayingDevices = [...this.hosts]
      .filter(([, { isTeamDevice, confirmed }]) => isTeamDevice && confirmed.length > 0)
      .map(([name, { confirmed }]): [string, TeamDevice] => [name, { addresses: confirmed }]);
    const devices = [...stayingDevices, ...this.leftOut()];
    return {
      ...(devices.length > 0 && { teamDevices: Object.fromEntries(devices) }),
      ...(!this.trustsFleetTags && { tagsOnRequest: true }),
    };
  }
}
