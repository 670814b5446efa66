/** Builds the recap's notices about hosts' devices, and about any tailscaled that the team runs itself. Pure. */

import { deployedHosts } from "../../../../hosts/plan/action";
import { deviceName } from "../../../../hosts/plan/deviceName";
import { tagOf } from "../../../../hosts/plan/fleetId";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { findProvider } from "../../../../hosts/providers";
import { shellWord } from "../../../../hosts/shellWord";
import { condition, type Condition } from "../../../fleet/conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../../fleet/conditions/notice";
import { byHand, fixThenUp } from "../../../fleet/conditions/step";
import { commandLine } from "../../../fleet/next/commandLine";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { isLockedOut, isNameOf, isOverTailnet } from "../../../host/join";
import { isForeign, machineOf } from "../../../host/machine";
import { hostList } from "../../../shared/hostList";
import { lacksProxy } from "../networking";
import { type TailnetSurvey } from "../survey";
import { isJoining } from "./joins";
import { type TeamDevices } from "./teamDevices";

const SHOWN_HOSTS = 12;

const NO_PROXY = condition({
  code: "tailnet-no-proxy",
  light: "yellow",
  text: "A daemon cannot dial into the tailnet, because the host's own tailscaled has no proxy.",
  remedy: "turn on p2p:paths, or start that tailscaled with --socks5-server=localhost:1055",
});

const TAILSCALED_DOWN = condition({
  code: "tailscaled-down",
  light: "yellow",
  text: "A host's own tailscaled does not answer.",
  remedy: "start it, or remove the tailscale command there, so that p2p:tailnet installs its own",
});

const LOCKED_OUT = condition({
  code: "tailnet-locked-out",
  light: "yellow",
  text: "Tailnet lock shuts a host's device out.",
  remedy:
    "run tailscale lock status on the host, and the command that it prints on a signing device",
});

const BLOCKS_INCOMING = condition({
  code: "device-blocks-incoming",
  light: "yellow",
  text: "A host's Tailscale blocks incoming connections, so every connection to it over the tailnet times out.",
  remedy:
    'tick "Allow incoming connections" in Tailscale\'s menu on a Mac, or run tailscale set --shields-up=false on the host',
});

const CREDENTIALS_REFUSED = condition({
  code: "tailnet-credentials",
  light: "yellow",
  text: "Tailscale's API refuses the credentials, so no host can join, and none loses its device.",
  remedy:
    "store a new one with pulumi config set --secret tailscale:apiKey (or tailscale:oauthClientSecret), and run up",
  step: ({ stack }) => ({
    ...byHand(
      "Create a new API key in Tailscale's admin console, and store it. An OAuth client's setting is tailscale:oauthClientSecret",
    ),
    command: `pulumi config set --secret tailscale:apiKey${stack ? ` --stack ${shellWord(stack)}` : ""}`,
  }),
});

/** Says that the API could not be read. An outage passes by itself, so it is only a note. */
export function unreadNotices({ policy, devices, keys }: TailnetSurvey): Notice[] {
  const failures = [policy, devices, keys].flatMap((result) => ("why" in result ? result : []));
  const refusal = failures.find(({ isRefused }) => isRefused);
  if (refusal) return [notice(CREDENTIALS_REFUSED, refusal.why)];
  return "why" in devices && "why" in policy
    ? [{ light: "green", reason: `the tailnet was not checked: ${devices.why}` }]
    : [];
}

const DEVICE_UNLISTED = condition({
  code: "device-unlisted",
  light: "yellow",
  text: "The inventory lacks the address of a device that you have joined, so other nodes cannot dial it.",
  remedy:
    "check the address in Tailscale's admin console, and write it into the host's entry as tailscale_ip",
});

/** Returns a notice with the condition's remedy, or none if no host has that condition. */
function noticeForHosts(entry: Condition, names: readonly string[], text: string): Notice[] {
  if (names.length === 0) return [];
  const fact = `${hostList(names, SHOWN_HOSTS)}: ${text}`;
  // A host that blocks connections is unreachable for that reason, and a reboot would not help.
  const covers = { hosts: entry === BLOCKS_INCOMING ? names : [] };
  const step = { ...fixThenUp(`Fix ${fact}; ${entry.remedy}`), urgency: "host", covers } as const;
  return [withAdvice(notice(entry, fact), `; ${entry.remedy}`, step)];
}

/** Returns the notices that also apply while `p2p:tailnet` is off. */
export function tailscaledNotices(
  { config, plan, previous }: RunStart,
  { tasks }: RunEnd,
): Notice[] {
  if (config.state === "absent") return [];
  const probed = deployedHosts(plan).flatMap((host) => {
    const facts = tasks.get(host.name)?.facts;
    return facts
      ? [{ host, device: facts.tailnet, machine: machineOf(facts, previous.machines[host.name]) }]
      : [];
  });
  const hostsWhere = (has: (one: (typeof probed)[number]) => boolean): string[] =>
    probed.filter(has).map(({ host }) => host.name);
  return [
    ...noticeForHosts(
      NO_PROXY,
      hostsWhere(({ host, machine }) => lacksProxy(host, machine, config.tailnet !== null)),
      "its own tailscaled has no proxy, so its daemon reaches only the peers that have another address",
    ),
    ...noticeForHosts(
      TAILSCALED_DOWN,
      hostsWhere(({ device, machine }) => device?.backend === null && isForeign(machine)),
      "its own tailscaled does not answer",
    ),
    ...noticeForHosts(
      LOCKED_OUT,
      hostsWhere(({ device }) => isLockedOut(device)),
      "tailnet lock shuts its device out",
    ),
  ];
}

/**
 * Returns notices about the team's own devices that are untagged or missing from the inventory, and about any device
 * that blocks incoming connections.
 * @param stack the stack's name for `--stack`
 */
export function teamDeviceNotices(
  start: RunStart,
  { tasks }: RunEnd,
  team: TeamDevices,
  stack: string,
): Notice[] {
  const { config, plan, shardPlan } = start;
  if (config.state === "absent") return [];
  const unchangedTeamDevices = deployedHosts(plan).flatMap((host) => {
    const [device, task] = [team.hosts.get(host.name), tasks.get(host.name)];
    return shardPlan.hosts.has(host.name) && device?.isTeamDevice && !(task && isJoining(task))
      ? [{ host, task, peer: device.peer }]
      : [];
  });
  // Forwarders find a device by its name if it has the fleet's tags.
  const unlisted = unchangedTeamDevices.filter(
    ({ host, peer }) =>
      !peer.addresses.includes(host.addresses.tailscale ?? "") &&
      !(
        isNameOf(deviceName(host.name, plan.fleetId), peer.dnsName) &&
        peer.tags.includes(tagOf(host.authKey.class, plan.fleetId))
      ),
  );
  const untagged = unchangedTeamDevices.filter(
    ({ host, task, peer }) =>
      peer.kind === undefined &&
      peer.tags.length === 0 &&
      !mayBePersonal(host, task, start) &&
      !peer.addresses.some((address) => team.controllerAddresses.includes(address)),
  );
  const blocking = deployedHosts(plan)
    .map(({ name }) => name)
    .filter((name) => team.hosts.get(name)?.blocksIncoming);
  return [
    ...(blocking.length === 0 ? [] : [blockingNotice(blocking, tasks)]),
    ...noticeForHosts(
      DEVICE_UNLISTED,
      unlisted.map(({ host, peer }) => `${host.name} (${peer.addresses[0]})`),
      "other nodes do not know this tailnet address",
    ),
    ...(untagged.length === 0 ? [] : [untaggedNotice(untagged, start, team, stack)]),
  ];
}

/** Its step replaces the advice to reboot those hosts that have not answered. */
function blockingNotice(names: readonly string[], tasks: RunEnd["tasks"]): Notice {
  const [hosts, { remedy }] = [hostList(names, SHOWN_HOSTS), BLOCKS_INCOMING];
  const reason = `${hosts}: its Tailscale blocks incoming connections, so they time out`;
  return withAdvice({ ...notice(BLOCKS_INCOMING, reason), isForOperator: true }, `; ${remedy}`, {
    ...fixThenUp(`For ${hosts}, ${remedy}`),
    urgency: "host",
    covers: { hosts: names.filter((name) => !tasks.get(name)?.facts) },
  });
}

/** Returns whether this may be somebody's personal machine. Tagging it would remove its owner's access rights. */
function mayBePersonal(
  host: DeployHostPlan,
  task: Task | undefined,
  { config }: RunStart,
): boolean {
  const isMac = host.supervisor === "launchd" || task?.facts?.init === "launchd";
  const isRented = host.container || findProvider(host.provider) !== undefined;
  return (
    isMac ||
    host.provider === "local" ||
    host.name === config.controller ||
    (host.selfManaged === true && !isRented)
  );
}

function untaggedNotice(
  untagged: readonly { host: DeployHostPlan; task: Task | undefined }[],
  { config, previous }: RunStart,
  team: TeamDevices,
  stack: string,
): Notice {
  const names = untagged.map(({ host }) => host.name);
  const short = `untagged, and so with their owner's access to the tailnet: ${names.join(", ")}`;
  const taggable = untagged.flatMap(({ task }) =>
    task?.facts && !isOverTailnet(task.connection, task.facts) && !team.mayTag(task.name)
      ? task.name
      : [],
  );
  // Until the last step of a takeover, daemons copy files over SSH, which tagged devices do not reach.
  if (taggable.length === 0 || config.inventoryCopy === "whole")
    return { light: "green", reason: short, isBackground: true };
  const patterns = shellWord([...(config.tailnet?.tagHosts ?? []), ...taggable].join(","));
  const option = `--stack ${shellWord(stack)}`;
  const reason = `${short}. To tag those that SSH reaches without the tailnet, which no run can undo: \`pulumi config set --path p2p:tailnet.tagHosts ${patterns} --plaintext ${option}\`, and then \`${commandLine({ stack }, "up")}\``;
  // The commands are shown when a device is new, and later with --details.
  const isKnown = names.every((name) => previous.tailnet.teamDevices?.[name]);
  return {
    light: "green",
    reason,
    ...(isKnown && { short: `${short} (see p2p:tailnet.tagHosts)` }),
  };
}
