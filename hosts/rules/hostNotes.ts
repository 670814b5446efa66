/** Produces the warnings and notes about one host's entry. None of them is an error. */

import { isLoopback, isManaged } from "../checkedInventory";
import { BOOLEAN_WORDS } from "../fields";
import { type Path, quote, type Report } from "../finding";
import { isRelayed, relayReason } from "../plan/addresses";
import { aiServicePathOf, isRepositoryRoot, readVenvActivate } from "../plan/paths";
import { type PlannedAction, type FleetPlan } from "../plan/types";
import { PRICE_KEY } from "../price";
import { HOST_SCHEMA } from "../schema";
import { deadWord } from "../status";
import { type ReadHost } from "../unvalidated";

const BOOLEAN_KEYS = Object.entries(HOST_SCHEMA)
  .filter(([, type]) => (type.meta() as { type?: string } | undefined)?.type?.startsWith("boolean"))
  .map(([key]) => key);

/** Returns a host's warnings and notes. Checks that matter only for deployment are left out for a skipped host. */
export function hostNoteRules(host: ReadHost, plan: FleetPlan): Report[] {
  const action = plan.hosts.get(host.name)?.action ?? "refused";
  return [
    ...booleanWordNotes(host),
    ...missingEnabledNotes(host),
    ...priceNotes(host),
    ...(action === "skip" ? [] : [...goneMachineNotes(host, action), ...interpretationNotes(host)]),
    ...(action === "deploy" ? macNotes(host) : []),
    ...(action === "deploy" && isManaged(host) ? hostKeyNotes(host) : []),
  ];
}

function priceNotes({ name, price, written }: ReadHost): Report[] {
  const text = written.get(PRICE_KEY);
  if (text === undefined || price !== undefined || text === "unknown") return [];
  return [
    {
      code: "price-unreadable",
      path: ["hosts", name, PRICE_KEY],
      message: `${quote(text)} is not a price, so the host's cost is shown as unknown`,
      hint: "write the price of one hour: 0.35 for US dollars, or 0.012 EUR",
    },
  ];
}

/** Warns about a Mac whose entry does not say how it is installed. */
function macNotes(host: ReadHost): Report[] {
  if (host.supervisor !== "launchd" || host.p2pManaged === false || host.p2pManaged === "installer")
    return [];
  const effect = isManaged(host) ? "every up will fail on it" : "no run logs in to it";
  const message = host.isMacByName
    ? "by its name this is a Mac (launchd), which this entry does not deploy: unless it runs Linux, every up will fail on it"
    : `this is a Mac (launchd), which this entry does not deploy: ${effect}`;
  return [
    {
      code: "mac-not-deployed",
      path: ["hosts", host.name],
      atKey: true,
      message,
      hint: "write p2p_managed: installer to let up install it, or false to install it by hand (docs/operate/self-managed.md); if it runs Linux, write supervisor: systemd",
    },
  ];
}

/** Warns about `yes`, `no`, `on` and `off`, which are booleans in YAML 1.1 but strings in YAML 1.2. */
function booleanWordNotes(host: ReadHost): Report[] {
  return BOOLEAN_KEYS.flatMap((key) => {
    const text = host.written.get(key);
    if (text === undefined || !Object.hasOwn(BOOLEAN_WORDS, text.toLowerCase())) return [];
    return [
      {
        code: "boolean-word" as const,
        path: ["hosts", host.name, key],
        message: `${quote(text)} is taken as ${BOOLEAN_WORDS[text.toLowerCase()]}; other readers of the file may see a text`,
        hint: `write ${BOOLEAN_WORDS[text.toLowerCase()]}`,
      },
    ];
  });
}

/**
 * Reports booleans in quotes: `p2p_enabled: "false"` is a text, and the daemon treats every text except the empty one
 * as true.
 */
export function quotedBooleanRules(places: readonly Path[]): Report[] {
  return places.flatMap((path): Report[] => {
    const [top, , key, ...below] = path;
    if (top !== "hosts" || below.length > 0 || !BOOLEAN_KEYS.includes(String(key))) return [];
    return [
      {
        code: "boolean-word",
        path,
        message: "is in quotes: other readers of the file see a text, which counts as true",
        hint: "remove the quotes",
      },
    ];
  });
}

function missingEnabledNotes(host: ReadHost): Report[] {
  const isSet = host.p2pEnabled !== undefined || host.written.has("p2p_enabled");
  if (isSet || host.status.kind !== "active") return [];
  return [
    {
      code: "p2p-enabled-missing",
      path: ["hosts", host.name],
      atKey: true,
      message:
        "p2p_enabled is not set, and readers of the file disagree about what that means; the host is skipped",
      hint: "write p2p_enabled: true or p2p_enabled: false",
    },
  ];
}

/** Warns if an active host's `note` says that the machine no longer exists. */
function goneMachineNotes(host: ReadHost, action: PlannedAction): Report[] {
  const dead = deadWord(host.note);
  if (dead === undefined || host.status.kind !== "active" || host.p2pEnabled !== true) return [];
  const contradiction = `the host is ${host.status.word}, but its note says ${quote(dead)}`;
  return [
    {
      code: "dead-note",
      path: ["hosts", host.name, "note"],
      message:
        action === "deploy" && isManaged(host)
          ? `${contradiction}; it is deployed, and the probe will show its state`
          : contradiction,
      hint: "set status: retired if the machine is gone, or correct the note",
    },
  ];
}

/** Reports values that are interpreted differently from how they are written. */
function interpretationNotes(host: ReadHost): Report[] {
  const pathOf = (key: string) => ["hosts", host.name, key];
  const reports: Report[] = [];
  if (readVenvActivate(host.venvActivate).kind === "other") {
    reports.push({
      code: "venv-activate",
      path: pathOf("venv_activate"),
      message: `${quote(host.venvActivate)} is not the activation of a venv; the system's python3 is used`,
      hint: "write source <venv>/bin/activate",
    });
  }
  if (
    host.natBlocked !== host.forceRelay &&
    host.written.has("nat_blocked") &&
    host.written.has("force_relay_mode") &&
    isRelayed(host)
  ) {
    reports.push({
      code: "relay-flags",
      path: pathOf(host.natBlocked ? "force_relay_mode" : "nat_blocked"),
      message: `relay mode is on, because ${relayReason(host)} is true; a false of the other flag does not cancel it`,
    });
  }
  if (host.ringriftPath !== undefined && isRepositoryRoot(host.ringriftPath)) {
    reports.push({
      code: "repo-root",
      path: pathOf("ringrift_path"),
      message: `does not end in ai-service; ${quote(aiServicePathOf(host))} is used`,
    });
  }
  if (host.ssh.userInHost !== undefined && host.ssh.userInHost === host.ssh.user) {
    reports.push({
      code: "user-in-host",
      path: pathOf("ssh_host"),
      message: `ssh_host is split into user ${quote(host.ssh.userInHost)} and host ${quote(host.ssh.host)}`,
      hint: "write the user in ssh_user",
    });
  }
  return reports;
}

function hostKeyNotes(host: ReadHost): Report[] {
  if (isLoopback(host.ssh.host)) return [];
  // Pulumi's command plugin supports only SHA-1 signatures for RSA keys, which OpenSSH has refused since 8.8.
  if (host.ssh.hostKey?.startsWith("ssh-rsa "))
    return [
      {
        code: "host-key-rsa",
        path: ["hosts", host.name, "ssh_host_key"],
        message:
          "is an ssh-rsa key, which the official plugin of @pulumi/command cannot use: its commands would fail",
        hint: `fleet trust --replace ${host.name} records the host's Ed25519 or ECDSA key`,
      },
    ];
  if (host.ssh.hostKey !== null) return [];
  return [
    {
      code: "host-key-missing",
      path: ["hosts", host.name],
      atKey: true,
      message: "no ssh_host_key is pinned; until then the host is untrusted and left alone",
      hint: `fleet trust ${host.name}`,
    },
  ];
}
