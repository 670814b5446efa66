/**
 * Generates the fleet's entries in the tailnet's policy: the owners of its tags, the allowed connections, and tests for
 * them.
 */

import { deployedHosts } from "../../../hosts/plan/action";
import { type FleetId, tagOf, voterTag } from "../../../hosts/plan/fleetId";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type OwnedEntry, type OwnedPolicy } from "./mergePolicy";
import { fleetTags } from "./tags";

/**
 * No device has this tag: in the tests it stands for devices outside the fleet. With a policy that allows everything,
 * these tests fail.
 */
const outsideTag = (fleetId: FleetId): string => tagOf("p2p-outside", fleetId);

export const SSH_PORT = 22;

/** A device that the team has joined, which the policy admits by its addresses. */
export interface AdmittedDevice {
  readonly host: string;
  readonly addresses: readonly string[];
  /** True if it has or gets the fleet's tags, and so lacks its owner's access. */
  readonly isTagged: boolean;
  /**
   * True if the daemon's own port has to stay closed, because peers could otherwise bypass the forwarder and its
   * authentication.
   */
  readonly hidesDaemon: boolean;
}

export interface PolicyOptions {
  /** Who may assign the fleet's tags to devices. @default ["autogroup:admin"] */
  readonly owners: readonly string[];
  /** Who may reach SSH on the fleet's hosts over the tailnet; empty: no one. */
  readonly sshFrom: readonly string[];
  /** Login names for Tailscale SSH. */
  readonly sshUsers: readonly string[];
  /** TCP ports besides those between nodes. */
  readonly morePorts: readonly number[];
  /** Tags of key classes that no host in the plan has yet. */
  readonly moreTags: readonly string[];
  /** Tags of skipped hosts' devices, which stay reachable on the fleet's ports. @default none */
  readonly keptTags?: readonly string[];
  /** The policy admits these devices of the team by their addresses. */
  readonly admitted?: readonly AdmittedDevice[];
  /** After an uninstall there are no tests, because they would refuse the rules that the team's scripts need. */
  readonly isUninstalled?: boolean;
}

/** Returns the policy entries that the planned fleet needs. */
export function policyPart(plan: FleetPlan, options: PolicyOptions): OwnedPolicy {
  const deployedTags = fleetTags(plan);
  const keptTags = (options.keptTags ?? []).filter((tag) => !deployedTags.includes(tag));
  const tags = fleetTags(plan, [...options.moreTags, ...keptTags]);
  const ports = portsOf(plan, options.morePorts, keptTags);
  const { admitted = [] } = options;
  const grants = [
    ...daemonGrants(plan, tags, ports, admitted),
    ...oldDaemonGrants(plan, admitted),
    ...sshGrants(tags, options),
  ];
  const testedTags = options.isUninstalled ? [] : tags;
  return {
    fleetId: plan.fleetId,
    tagOwners: Object.fromEntries(
      [...tags, outsideTag(plan.fleetId)].map((tag) => [tag, options.owners]),
    ),
    grants: tags.length === 0 ? [] : grants,
    ssh: tags.length === 0 || options.sshFrom.length === 0 ? [] : [sshRule(tags, options)],
    tests: testedTags.length === 0 ? [] : policyTests(plan, tags, ports),
    sshTests: testedTags.map((tag) => ({
      why: `${tag} has no SSH session anywhere`,
      value: { src: tag, dst: tags, deny: ["root"] },
    })),
  };
}

/** For each TCP port, the tags of the hosts that use it. */
type Ports = ReadonlyMap<number, readonly string[]>;

function portsOf(
  plan: FleetPlan,
  morePorts: readonly number[],
  keptTags: readonly string[],
): Ports {
  const ports = new Map<number, Set<string>>();
  for (const host of deployedHosts(plan))
    for (const port of [host.networkPort, ...morePorts])
      ports.set(port, new Set([...(ports.get(port) ?? []), ...host.authKey.tags, ...keptTags]));
  const sorted = [...ports].sort(([a], [b]) => a - b);
  return new Map(sorted.map(([port, tags]) => [port, [...tags].sort()]));
}

const addressesOf = (devices: readonly AdmittedDevice[]): string[] =>
  [...new Set(devices.flatMap(({ addresses }) => addresses))].sort();

function daemonGrants(
  plan: FleetPlan,
  tags: readonly string[],
  ports: Ports,
  admitted: readonly AdmittedDevice[],
): OwnedEntry[] {
  const devicesOnPort = (port: number) =>
    admitted.filter((device) => {
      const host = plan.hosts.get(device.host);
      return host?.action !== "deploy" || host.networkPort === port;
    });
  return [...ports].map(([port, to]) => ({
    why: `every node reaches the daemons on ${port}`,
    value: {
      src: [...tags, ...addressesOf(admitted)],
      dst: [...to, ...addressesOf(devicesOnPort(port))],
      ip: [`tcp:${port}`],
    },
  }));
}

/**
 * Keeps the daemon's own port open between the team's devices. They stay tagged after an uninstall, and the team's old
 * daemons then need that port. Our daemons are not exposed by this, because they listen on loopback.
 */
function oldDaemonGrants(plan: FleetPlan, admitted: readonly AdmittedDevice[]): OwnedEntry[] {
  const hosts = deployedHosts(plan).filter(
    ({ name, forwarded }) => forwarded && admitted.some(({ host }) => host === name),
  );
  const ip = [...new Set(hosts.map(({ port }) => `tcp:${port}`))].sort();
  const dst = addressesOf(admitted.filter(({ hidesDaemon }) => !hidesDaemon));
  if (ip.length === 0 || dst.length === 0 || !admitted.some(({ isTagged }) => isTagged)) return [];
  const why = "your own devices reach each other's daemons that have no forwarder";
  return [{ why, value: { src: addressesOf(admitted), dst, ip } }];
}

function sshGrants(tags: readonly string[], { sshFrom }: PolicyOptions): OwnedEntry[] {
  if (sshFrom.length === 0) return [];
  const why = "who may log in to the hosts";
  return [{ why, value: { src: sshFrom, dst: tags, ip: [`tcp:${SSH_PORT}`] } }];
}

function sshRule(tags: readonly string[], { sshFrom, sshUsers }: PolicyOptions): OwnedEntry {
  const value = { action: "accept", src: sshFrom, dst: tags, users: sshUsers };
  return { why: "the same for hosts with Tailscale SSH", value };
}

/** Returns one test for every tag, and one for devices outside the fleet. */
function policyTests(plan: FleetPlan, tags: readonly string[], ports: Ports): OwnedEntry[] {
  const voters = deployedHosts(plan).filter((host) => host.voter);
  const voterPorts = [...new Set(voters.map((host) => host.networkPort))].sort((a, b) => a - b);
  const accept = voterPorts.map((port) => `${voterTag(plan.fleetId)}:${port}`);
  const ssh = tags.map((tag) => `${tag}:${SSH_PORT}`);
  const daemons = [...ports].flatMap(([port, to]) => to.map((tag) => `${tag}:${port}`));
  return [
    ...tags.map((tag) => ({
      why: `${tag} reaches every voter's daemon and no SSH`,
      value: { src: tag, proto: "tcp", ...(accept.length > 0 ? { accept } : {}), deny: ssh },
    })),
    {
      why: "a node outside the fleet reaches nothing of it",
      value: { src: outsideTag(plan.fleetId), proto: "tcp", deny: [...daemons, ...ssh].sort() },
    },
  ];
}
