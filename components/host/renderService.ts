import { shortDigest } from "./digest";
import { supportName } from "./names";
import { readSource } from "./sources";
import {
  type HostPart,
  type Limits,
  type RenderedService,
  type ServiceManager,
  type SupportService,
} from "./spec";
import { unitLines } from "./unitLimits";

const TEMPLATES: Record<ServiceManager, string> = {
  systemd: "components/host/templates/unit.service",
  supervisord: "components/host/templates/program.conf",
  own: "components/host/templates/program.conf",
  launchd: "components/host/templates/job.plist",
};

const SUPPORT_TEMPLATES: Record<ServiceManager, string> = {
  systemd: "components/host/templates/support.service",
  supervisord: "components/host/templates/support.conf",
  own: "components/host/templates/support.conf",
  launchd: "components/host/templates/support.plist",
};

/** The services by which a host is reached are killed last for lack of memory; payload/agent/services/oom.py has the same. */
const PROTECTED = ["forwarder", "tailscaled"];
const PROTECTION = "OOMScoreAdjust=-900";

/**
 * tailscaled gets this argument at its next start, because a restart may cut a host off. It takes another port by itself
 * if this one is in use. payload/agent/services/support.py has the same.
 */
export const TAILSCALED_PORT = "--port=41641";

/** Matches the names that are valid for units and supervisord sections. */
const SERVICE_NAME = /^[a-z][a-z0-9-]{0,40}$/;

/** Matches a portable login name, by useradd's rule. It is the only value that enters a unit's text. */
const LOGIN_NAME = /^[A-Za-z_][A-Za-z0-9_.-]{0,31}$/;

/**
 * Renders the daemon's unit, program or job. Everything that comes from the inventory stays out of it: the launcher
 * reads that as JSON, so no quoting rule of any manager can turn a value into something else.
 * @param stopSeconds the time between SIGTERM and SIGKILL
 * @throws when `user` is not a portable login name
 */
export function renderService(
  manager: ServiceManager,
  user: string,
  limits?: Limits,
  stopSeconds = 20,
): string {
  const text = readSource(TEMPLATES[manager])
    .replace("@USER@", loginName(user))
    .replace("@STOP_SECONDS@", String(stopSeconds));
  return withUnitLines(text, limits ? unitLines(limits) : []);
}

/** Adds lines to a systemd unit; the texts of other managers have no place for them. */
export function withUnitLines(text: string, lines: readonly string[]): string {
  return text.replace(/^OOMPolicy=.*$/m, (line) => [line, ...lines].join("\n"));
}

/**
 * Adds to a support service its unit or program, and the digest whose change restarts it.
 * @throws if its name or user is not valid in a unit, or if it needs a tool or file that no part has
 */
export function renderSupport(
  manager: ServiceManager,
  service: SupportService,
  part: Pick<HostPart, "tools" | "files">,
): RenderedService {
  const { restartSeconds = 5, stopSeconds = 20, ...kept } = service;
  const { name, argv, environment, user, secrets } = kept;
  if (!SERVICE_NAME.test(name) || name === "node")
    throw new Error(`${JSON.stringify(name)} cannot be the name of a support service`);
  const text = readSource(SUPPORT_TEMPLATES[manager])
    .replaceAll("@SERVICE@", supportName(name))
    .replaceAll("@NAME@", name)
    .replaceAll("@USER@", loginName(user))
    .replace("@STOP_SECONDS@", String(stopSeconds))
    .replace("@RESTART_SECONDS@", String(restartSeconds));
  const made = {
    launch: { argv: argv.filter((word) => word !== TAILSCALED_PORT), environment, user },
    tools: service.tools.map((tool) => find(name, tool, part.tools, (one) => one.name)),
    files: service.files.map((path) => find(name, path, part.files, (one) => one.path).digest),
    secrets,
  };
  const protection = PROTECTED.includes(name) ? [PROTECTION] : [];
  return { ...kept, digest: shortDigest(made), service: withUnitLines(text, protection) };
}

function find<T>(service: string, name: string, items: readonly T[], key: (item: T) => string): T {
  const found = items.find((item) => key(item) === name);
  if (found === undefined) throw new Error(`service ${service}: no part brings ${name}`);
  return found;
}

function loginName(user: string): string {
  if (!LOGIN_NAME.test(user)) throw new Error(`user ${JSON.stringify(user)} is not a login name`);
  return user;
}
