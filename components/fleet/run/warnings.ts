/** Words the warnings and notes about a host. Pure. */

import { isLoopback } from "../../../hosts/checkedInventory";
import { isYielded } from "../../host/compare";
import { type Competitor, type Facts } from "../../host/facts";
import { gpuNotes } from "../../host/facts/gpu";
import { tailnetNotes } from "../../host/join";
import { NO_TAILSCALE } from "../../host/names";
import { diskWarnings } from "../../host/notes/disk";
import { displacedNotes } from "../../host/notes/displaced";
import { torchWarnings } from "../../host/notes/jobs";
import { loopNotes } from "../../host/notes/loop";
import { abridged, type Note } from "../../host/notes/note";
import { omittedNotes } from "../../host/notes/omitted";
import { proxyNotes } from "../../host/notes/proxy";
import { volumeWarnings } from "../../host/notes/volume";
import { oldDaemonNote } from "../../host/oldDaemon";
import {
  type ActivatePresent,
  type ActivateSpec,
  type PrepareSpec,
  type PreparePresent,
} from "../../host/spec";
import { type CommandDecision } from "../conditions/commandDecision";
import { refusalOf } from "./work";

export interface HostSpecs {
  readonly prepare: PrepareSpec;
  readonly activate: ActivateSpec;
}

/** Returns why work on a host waits, and what a takeover would do there. The other notes are only in the recap. */
export function warningsOf(
  decisions: readonly CommandDecision[],
  specs: HostSpecs,
  facts: Facts | undefined,
): string[] {
  const waiting = decisions.flatMap((decision) =>
    decision.kind === "waiting" ? [`${decision.why}; left unchanged, the next up retries it`] : [],
  );
  const takeover = facts
    ? [...oldDaemonNotes(specs, facts), ...facts.competitors.flatMap(dependentsNote)]
    : [];
  return [...new Set([...waiting, ...takeover])];
}

/** `activate` reports the same text: payload/agent/phases/activate.py. */
const NO_START_SCRIPT: Note = {
  text: "not started at boot: there is no start script, or it is no shell script",
  short: "not started at boot: no usable start script",
};

const NO_FIREWALL: Note = {
  text:
    "no firewall of ours: this container may not have one (CAP_NET_ADMIN is missing); its daemon is reached over " +
    "the loopback alone, that is over the tailnet in userspace mode, its tunnel or the path forwarder; the daemon's " +
    "health port (its own + 2) stays open, and tells whoever reaches the container its name, role and uptime",
  short: "no firewall of ours; only the health port is open",
  isBackground: true,
};

/** Returns the recap's notes about a host: what is worth knowing, but is no drift. */
export function notesOf(specs: HostSpecs, facts: Facts | undefined): Note[] {
  if (!facts) return [];
  const { service, competitors } = facts;
  const isTakenOver = specs.activate.state === "present" && specs.activate.takeover;
  return [
    ...(service?.boot === null && service.state !== "absent" ? [NO_START_SCRIPT] : []),
    ...foreignFileNotes(specs, facts),
    ...oldDaemonNotes(specs, facts),
    ...(isTakenOver ? [] : competitors).map(
      ({ kind, id }) => `competes for the daemon: ${kind} ${id}`,
    ),
    ...competitors.flatMap(dependentsNote).map((text) => ({ text, isBackground: true })),
    ...ownLoopNotes(specs, facts),
    ...firewallNotes(specs, facts),
    ...(specs.prepare.state === "present" ? volumeWarnings(facts) : []),
    ...(specs.prepare.state === "present" ? torchWarnings(facts) : []),
    ...(specs.prepare.state === "present" ? diskWarnings(facts) : []),
    ...displacedNotes(facts.transfers.copies),
    ...gpuNotes(facts.gpu),
    ...omittedNotes(facts.omitted),
    ...proxyNotes(specs.prepare, facts),
    ...[refusalOf(facts)].filter((note) => note !== null),
  ].map((note) => (typeof note === "string" ? { text: note } : note));
}

function dependentsNote({ id, dependents = [] }: Competitor): string[] {
  if (dependents.length === 0) return [];
  return [`units that depend on ${id} keep running after a takeover: ${dependents.join(", ")}`];
}

/** Describes a daemon that something else manages. A takeover gets no note, because the drift shows its changes. */
function oldDaemonNotes({ activate }: HostSpecs, { oldDaemon }: Facts): string[] {
  if (oldDaemon === null || activate.state !== "present" || activate.takeover) return [];
  return [oldDaemonNote(activate, oldDaemon)];
}

function ownLoopNotes({ activate }: HostSpecs, facts: Facts): Note[] {
  return activate.state === "present" ? loopNotes(facts, activate.release.services) : [];
}

function foreignFileNotes({ prepare }: HostSpecs, { files }: Facts): Note[] {
  if (prepare.state !== "present") return [];
  return prepare.files
    .filter((file) => isYielded(file, files[file.path]))
    .map(({ path }) => {
      const name = path.replace(`${prepare.aiServicePath}/`, "");
      return abridged(
        `${name} was edited by hand and is kept`,
        "; a leader gets its lease only if the voters' addresses are in it (docs/reference/daemon.md)",
      );
    });
}

function firewallNotes({ prepare, activate }: HostSpecs, facts: Facts): Note[] {
  const { firewall } = facts;
  if (firewall === null || prepare.state !== "present" || activate.state !== "present") return [];
  if (firewall.able)
    return firewall.managers.map((name) => ({
      text: `${name} is active too: it must let in the same addresses as p2p:firewall, because our rules only block`,
      short: `${name} is active too, and must admit the fleet`,
    }));
  if (isLoopback(listenOf(activate)))
    return hasOpenHealthPort(activate, facts) ? [NO_FIREWALL] : [];
  const why = whyUnguarded(prepare, activate, facts);
  return why === undefined ? [] : [{ text: `exposed: ${why}` }];
}

/** Behind a forwarder, the port guard moves the health port to the loopback from the daemon's next start on. */
function hasOpenHealthPort({ release, health }: ActivatePresent, { listening }: Facts): boolean {
  return (
    !release.launch.environment["PATH"]?.includes(NO_TAILSCALE) ||
    listening.some(({ address, port }) => port === health.port + 2 && !isLoopback(address))
  );
}

/** Says that a port is open which the plan took for closed. Where no rules are wanted, a finding of the inventory does. */
export function whyUnguarded(
  prepare: PreparePresent,
  activate: ActivatePresent,
  facts: Facts | undefined,
): string | undefined {
  if (prepare.firewall === null || facts?.firewall?.able !== false) return undefined;
  return `port ${activate.health.port} listens on ${listenOf(activate)}, and this container may not have a firewall`;
}

/** Returns the warnings about a host's tailnet. They list the changes of `join`, whose diff is secret as a whole. */
export function joinWarnings(decision: CommandDecision, facts: Facts): string[] {
  const { tailnet } = facts;
  // A first join overwrites no settings, except those of a tailscaled that the system installed.
  const isReported = tailnet !== null && (tailnet.joined || !tailnet.ours);
  const drift = decision.kind === "needed" && isReported ? decision.drift : [];
  return [
    ...(decision.kind === "waiting" && decision.cause === "held" && decision.scope !== "host"
      ? [decision.why]
      : []),
    ...drift.map(({ what, want, is }) => `${what}: ${is} → ${want}`),
    ...tailnetNotes(facts),
  ];
}

/** Returns the address that the daemon listens on. */
export function listenOf({ release }: Pick<ActivatePresent, "release">): string {
  const { argv } = release.launch;
  return argv[argv.indexOf("--host") + 1] ?? "";
}
