/** Checks what a stack lacks of the set-up in docs/start/production.md, in the order of that page. Pure. */

import { bestVoter, standbyIn } from "../../components/features/copies/standby/choice";
import {
  OFFER_RELAYS,
  stepsToOpenRelay,
  TURN_ON_FORWARDERS,
} from "../../components/features/paths/firewall/droppedPaths";
import { type RepairRecords } from "../../components/features/repair/records";
import { brokerOf } from "../../components/fleet/settings/features/relay";
import { whyNoStandby } from "../../components/fleet/settings/features/standby";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { type SecretName } from "../../components/fleet/settings/secrets";
import { type PlainOutputs } from "../../components/fleet/state/outputs";
import { LACKS_PACKAGE } from "../../components/fleet/work/conditions";
import { namesTorch, PACKAGE_LIST } from "../../components/ringrift/packages";
import { hostList } from "../../components/shared/hostList";
import { deployedHosts } from "../../hosts/plan/action";
import { pathsTo } from "../../hosts/plan/addresses";
import { cutOffByOutage, type Outage } from "../../hosts/plan/reach";
import { type FleetPlan } from "../../hosts/plan/types";
import { describePasses, remedyFor, suspensionOf } from "../shared/health/lastPass";
import { blindSpots } from "./blindSpots";
import { type Check, failed, ok, skipped, warning } from "./check";

export interface ProductionStack {
  readonly stack: string;
  /** The address of Pulumi's backend. */
  readonly backend: string;
  readonly settings: FleetSettings;
  /** The names of the settings and secrets that the stack has. */
  readonly names: readonly string[];
  readonly plan: FleetPlan;
  /** The outputs of the last run. They are empty before the first one. */
  readonly outputs: Partial<PlainOutputs>;
  /** Minutes since the last pass that could have acted; null if there was none, and undefined if no host has told. */
  readonly passMinutes: number | null | undefined;
  /** The passes' records. They are missing if no host has told. */
  readonly notes?: RepairRecords;
}

const PAGE = "docs/start/production.md";
const SHOWN_HOSTS = 4;

export function checkProduction(situation: ProductionStack): Check[] {
  if (situation.settings.shard?.voters)
    return [skipped("production", `it is set up in the stack ${situation.settings.shard.voters}`)];
  const all = [state, source, identity, network, torch, standby, alerts, repair, failover];
  return all.flatMap((check) => check(situation));
}

/** Returns the commands as one line, each with the stack's name. */
function commands({ stack }: ProductionStack, ...lines: string[]): string {
  return lines.map((line) => `${line.replace(/^fleet /, "npx $&")} --stack ${stack}`).join(" && ");
}

const SET = "pulumi config set";
const UP = "fleet up";

const named = (hosts: readonly { readonly name: string }[]): string =>
  hostList(
    hosts.map(({ name }) => name),
    SHOWN_HOSTS,
  );

/** A state in a folder is only a warning, because several machines may have mounted that folder. */
function state({ backend }: ProductionStack): Check {
  if (!backend.startsWith("file://")) return ok("state", "it is in a shared backend");
  return warning(
    "state",
    "it is in a folder, which CI and other operators may not reach",
    `move it with pulumi stack export and import: ${PAGE}#1-a-shared-state`,
  );
}

function source(situation: ProductionStack): Check {
  const commit = situation.settings.source?.commit;
  if (commit !== undefined) return ok("source", `commit ${commit.slice(0, 7)}`);
  const fix = [`${SET} --path p2p:source.repository URL`, `${SET} --path p2p:source.commit ID`];
  return failed("source", "no commit is pinned for the daemon", commands(situation, ...fix, UP));
}

function identity(situation: ProductionStack): Check {
  const { hasIdentities, paths, sharedSecretSettings = [] } = situation.settings;
  if (hasIdentities && paths && sharedSecretSettings.length === 0)
    return ok("identity", "every node has a certificate");
  const fix = [
    ...sharedSecretSettings.map((name) => `pulumi config rm p2p:${name}`),
    ...(paths ? [] : [`${SET} --path p2p:paths.enabled true`]),
  ];
  return failed(
    "identity",
    hasIdentities && paths
      ? "the stack still has settings for the shared secret, so up stops"
      : "nodes have no certificates, so a rented machine can act as any node",
    commands(situation, ...fix, "fleet secrets", UP),
  );
}

function network(situation: ProductionStack): Check[] {
  const cuts = outages(situation);
  return cuts.length > 0 ? cuts : [secondPaths(situation)];
}

const SERVICES: Partial<Record<Outage, string>> = {
  tailscale: "Tailscale",
  cloudflare: "Cloudflare",
};

/** Names every node that the outage of one service would cut off from the leader. */
function outages(situation: ProductionStack): Check[] {
  const { plan, settings } = situation;
  const { firewall, relay, paths } = settings;
  const fleet = { plan, firewall, broker: brokerOf(relay) };
  const opening = stepsToOpenRelay(relay, fleet);
  const hasServer = deployedHosts(plan).some((host) =>
    pathsTo(host, plan.methods).includes("direct"),
  );
  const steps = [
    ...(paths ? [] : [TURN_ON_FORWARDERS]),
    ...(opening.length > 0 ? [commands(situation, ...opening, UP)] : []),
  ];
  const canRelay = hasServer && plan.methods.includes("relay") && steps.length > 0;
  const [byRelay, byNetwork] = [
    canRelay ? steps.join(", then: ") : undefined,
    anotherNetwork(situation),
  ];
  const fix = (relay && byRelay) ?? byNetwork ?? byRelay ?? OFFER_RELAYS;
  return cutOffByOutage(fleet).map(({ down, hosts }) => {
    const [who, leader] = [hosts.join(", "), `the leader ${plan.coordinator}`];
    if (!down) return failed("network", `no path is known to connect ${who} and ${leader}`, fix);
    const service = SERVICES[down] ?? down.replace("relay:", "the relay ");
    return failed("network", `an outage of ${service} cuts off ${who} from ${leader}`, fix);
  });
}

function secondPaths(situation: ProductionStack): Check {
  const { plan } = situation;
  const exposed = deployedHosts(plan).filter((host) => {
    const paths = pathsTo(host, plan.methods).length + Math.min(1, host.mailboxes.length);
    // Only forwarders move from one path to another.
    return !host.forwarded || paths < 2;
  });
  if (exposed.length === 0) return ok("network", "every node has two paths or more");
  return failed(
    "network",
    `the failure of one path cuts off ${named(exposed)}`,
    anotherNetwork(situation) ??
      `allow more paths in the inventory's methods; to see each node's: ${commands(situation, "fleet plan")}`,
  );
}

/** Returns the commands that add the tailnet or the tunnels, or undefined if the stack has both. */
function anotherNetwork(situation: ProductionStack): string | undefined {
  const { settings } = situation;
  const tunnels = [
    `${SET} --path p2p:cloudflare.accountId ID`,
    `${SET} --path p2p:cloudflare.zone ZONE`,
    `${SET} --secret cloudflare:apiToken`,
    "fleet pin cloudflared",
    "fleet secrets",
  ];
  const steps = !settings.tailnet ? ["fleet pin tailscale"] : !settings.cloudflare ? tunnels : [];
  return steps.length > 0 ? commands(situation, ...steps, UP) : undefined;
}

function torch(situation: ProductionStack): Check {
  const { settings, plan, outputs } = situation;
  const { requirements } = settings;
  const lacks = (message: string): Check =>
    failed(
      "torch",
      message,
      `copy the list of ${PACKAGE_LIST} into p2p:requirements, then: ${commands(situation, UP)}`,
    );
  if (outputs.recap?.conditions?.some(({ code }) => code === LACKS_PACKAGE.code))
    return lacks("the last up found hosts that lack a package for their work");
  if (requirements && "file" in requirements)
    return ok("torch", `packages come from ${requirements.file}, which this check does not read`);
  if (namesTorch(requirements?.list ?? [])) return ok("torch", "it is in p2p:requirements");
  // The leader needs it for the training loop, also without a GPU.
  const bare = deployedHosts(plan).filter(
    (host) => (host.trains === true || host.coordinator) && host.interpreter.origin === "system",
  );
  return bare.length > 0
    ? lacks(`nothing installs it on ${named(bare)}`)
    : ok("torch", "the hosts that train have a venv of their own");
}

function standby(situation: ProductionStack): Check {
  const { settings, plan, outputs } = situation;
  const [none, up] = ["the leader's data has no copy", commands(situation, UP)];
  if (!settings.standby)
    return failed("standby", none, commands(situation, "pulumi config rm p2p:standby", UP));
  const { host, isChosen } = standbyIn(settings.standby, outputs.standby ?? {}) ?? {};
  if (host === undefined || host === plan.coordinator) {
    const hasVoter = bestVoter(plan, plan.voters.effective) !== undefined;
    return failed(
      "standby",
      none,
      hasVoter ? up : `add a voter that others can reach, then: ${up}`,
    );
  }
  // A failover asks more of a chosen standby than a copy does.
  const why = isChosen && !settings.failover ? undefined : whyNoStandby(host, plan);
  return why === undefined
    ? ok("standby", `${host} keeps a copy of the leader's data`)
    : failed("standby", why, `correct that, then: ${up}`);
}

function alerts(situation: ProductionStack): Check[] {
  const { monitoring } = situation.settings;
  const has = (name: SecretName): boolean => situation.names.includes(name);
  const hasReceiver =
    has("slackWebhook") ||
    has("discordWebhook") ||
    Object.keys(monitoring?.receiver ?? {}).length > 0;
  const lacks = (isThere: boolean, message: string, command: string): Check[] =>
    isThere ? [] : [failed("alerts", message, commands(situation, command, UP))];
  const checks = [
    ...lacks(
      monitoring !== null,
      "no host monitors the fleet",
      "fleet pin prometheus alertmanager",
    ),
    ...lacks(hasReceiver, "they are sent to nobody", `${SET} --secret p2p:slackWebhook`),
    ...lacks(
      has("watchdogUrl"),
      "nobody notices if the monitors are down",
      `${SET} --secret p2p:watchdogUrl`,
    ),
    ...(monitoring ? blindSpots(situation.plan, situation.outputs) : []),
  ];
  return checks.length > 0
    ? checks
    : [ok("alerts", "monitors, a receiver and a dead man's switch")];
}

function repair(situation: ProductionStack): Check[] {
  const { settings, outputs, passMinutes, notes = {} } = situation;
  const noTimer = (message: string): Check =>
    failed(
      "timer",
      message,
      `install the units of: ${commands(situation, "fleet repair --print-units")}; if they run, see: ${commands(situation, "fleet repair --dry-run")}`,
    );
  if (!settings.repair)
    return [
      failed("repair", "p2p:repair is off", commands(situation, `${SET} p2p:repair true`, UP)),
      noTimer("no pass of fleet repair runs"),
    ];
  const confirmed = outputs.repair?.confirmed
    ? ok("repair", "an up is confirmed")
    : failed("repair", "no up on all hosts is confirmed", commands(situation, UP));
  const suspension = suspensionOf(notes);
  if (suspension) {
    const [advice, ...words] = remedyFor(suspension, notes.pause?.isPaused === true);
    const fix = `${advice}: ${commands(situation, `fleet ${words.join(" ")}`)}`;
    return [confirmed, failed("timer", `${describePasses(suspension)}: ${suspension.why}`, fix)];
  }
  const { silentMinutes } = settings.repair;
  if (passMinutes === undefined)
    return [
      confirmed,
      skipped("timer", "no voter has reported when the last pass of fleet repair ran"),
    ];
  return [
    confirmed,
    passMinutes !== null && passMinutes <= silentMinutes
      ? ok("timer", `a pass of fleet repair ran ${passMinutes} min ago`)
      : noTimer(`no pass of fleet repair has succeeded in the last ${silentMinutes} min`),
  ];
}

function failover(situation: ProductionStack): Check {
  const given = situation.settings.failover;
  const suspension = suspensionOf(situation.notes ?? {});
  if (given && suspension)
    return failed(
      "failover",
      `failover is off, because ${describePasses(suspension)}`,
      "correct the timer's failure above",
    );
  if (given?.fence && repair(situation).some(({ status }) => status === "failed"))
    return skipped("failover", "failover is off until passes of fleet repair run");
  if (given?.fence)
    return ok("failover", "the standby replaces a lost leader, with one training loop at most");
  if (!given)
    return failed(
      "failover",
      "nothing replaces a lost leader",
      commands(situation, `${SET} p2p:failover true`, UP),
    );
  return failed(
    "failover",
    "a leader that is cut off goes on training beside its successor",
    commands(situation, `${SET} --path p2p:failover.fence true`, UP),
  );
}
