import { lineDiff } from "../shared/diff";
import { FORMAT, VERSION } from "../shared/version";
import { sha256, shortDigest } from "./digest";
import {
  damaged,
  differs,
  type Drift,
  type DriftSubject,
  missing,
  reported,
  unwanted,
} from "./drift";
import { type Facts, type SupportFact } from "./facts";
import { type FirewallSpec, type PreparePresent, type RenderedService } from "./spec";
import { sourceFor } from "./toolSource";

/** Returns the drift of tools that are missing, of another version, changed, or no longer wanted. */
export function compareTools({ tools }: Pick<PreparePresent, "tools">, facts: Facts): Drift[] {
  const wanted = tools.flatMap(({ name, version, sources, wheel }): Drift[] => {
    // A Mac takes its programs from Homebrew.
    if (facts.init === "launchd" && !wheel) return [];
    const [tool, found] = [{ kind: "tool", name } as const, facts.tools[name]];
    const source = wheel ?? sourceFor(facts.arch, sources);
    if (found === undefined) return [missing(tool, name, version)];
    if (found.version !== version) return [differs(tool, name, version, found.version)];
    if (!found.intact)
      return [damaged(tool, name, version, `its ${wheel ? "file" : "binary"} was changed`)];
    // For an unknown machine type the host reports an error in a step.
    if (source === undefined || found.digest === source.sha256) return [];
    return [differs(tool, name, version, `${version} of another checksum`)];
  });
  const rest = leftOver(facts.tools, tools);
  return [...wanted, ...rest.map((name) => unwanted({ kind: "tool", name }, name, "installed"))];
}

/** Returns the drift of support services that are outdated, not ready, not started at boot, or no longer wanted. */
export function compareSupport(
  { services }: Pick<PreparePresent, "services">,
  facts: Facts,
): Drift[] {
  const wanted = services.flatMap((service): Drift[] => {
    const { name } = service;
    const [subject, what] = [{ kind: "support-service", name } as const, `service ${name}`];
    const found = facts.services[name];
    if (found === undefined) return [missing(subject, what, "running")];
    const why = found.lastError ?? found.detail;
    if (found.state !== "running") {
      const isDamage = ["failed", "stopped", "restarting"].includes(found.state);
      const is = `${found.state}${why ? `: ${why}` : ""}`;
      return [differs({ ...subject, isDamage }, what, "running", is)];
    }
    const drift = compareInstalled(subject, what, service, found, facts);
    if (found.ready === false) drift.push(damaged(subject, what, "ready", `not ready: ${why}`));
    return drift;
  });
  const rest = leftOver(facts.services, services).map((name) =>
    unwanted({ kind: "support-service", name }, `service ${name}`, facts.services[name]?.state),
  );
  return [...wanted, ...rest];
}

/** Returns the drift of a service's files, and of what it was started from. */
export function compareInstalled(
  subject: DriftSubject,
  what: string,
  service: RenderedService,
  found: SupportFact,
  facts: Facts,
): Drift[] {
  const drift: Drift[] = [];
  if (found.digest !== null && found.digest !== service.digest)
    drift.push(differs({ ...subject, isOfContent: true }, what, service.digest, found.digest));
  // Edited files that the host can name follow below, with their lines.
  if (found.digest === null && found.alterations.length === 0)
    drift.push(damaged(subject, what, service.digest, "edited"));
  if (found.file?.digest !== sha256(service.service))
    drift.push(editedText(subject, `${what} file`, service, found));
  if (found.enabled === false && facts.init === "systemd")
    drift.push(damaged(subject, `${what} at boot`, "enabled", "not enabled"));
  return [...drift, ...compareUnit(subject, `${what} file`, found)];
}

/** Returns whether a service's files are those that are wanted, and it was started from them. */
export function isInstalledAs(service: RenderedService, found: SupportFact, facts: Facts): boolean {
  return compareInstalled({ kind: "other" }, service.name, service, found, facts).length === 0;
}

/** Reports drop-ins and edits that change a service, and a file that systemd has not loaded yet. */
export function compareUnit(
  subject: DriftSubject,
  what: string,
  { alterations, stale }: Pick<SupportFact, "alterations" | "stale">,
): Drift[] {
  // systemd sets the same flag for a drop-in that it has not loaded yet.
  if (stale && alterations.length === 0)
    return [damaged(subject, what, "read", "changed since systemd has read it")];
  return alterations.map((one) =>
    reported(
      one.fault === "unsupervised" ? { kind: "daemon" } : { ...subject, isDamage: true },
      one,
    ),
  );
}

function editedText(
  subject: DriftSubject,
  what: string,
  { service }: RenderedService,
  { file }: SupportFact,
): Drift {
  if (!file) return missing(subject, what, "present");
  const detail = file.text === undefined ? {} : { detail: lineDiff(file.text, service) };
  return { ...damaged(subject, what, "present", "edited"), ...detail };
}

/** Returns the drift of our firewall rules, if they are changed, outdated, not loaded at boot, or no longer wanted. */
export function compareFirewall(
  { firewall: wanted }: Pick<PreparePresent, "firewall">,
  { firewall: found }: Facts,
): Drift[] {
  const [rules, what] = [{ kind: "firewall" } as const, "firewall"];
  if (wanted === null)
    return found === null ? [] : [differs(rules, what, "no rule of ours", `rules ${found.state}`)];
  // A container without the right to filter cannot be repaired: the report has a note instead.
  if (found !== null && !found.able) return [];
  const want = describeOpenings(wanted);
  if (found === null || found.state === "absent") return [missing(rules, what, want)];
  const detail = found.edits === null ? {} : { detail: found.edits };
  if (found.digest !== shortDigest(wanted))
    return [{ ...differs(rules, what, want, "outdated rules"), ...detail }];
  if (found.state === "edited") return [{ ...damaged(rules, what, want, "edited"), ...detail }];
  return found.boot ? [] : [damaged(rules, "firewall at boot", "applied", "not applied")];
}

/** Drift names at most this many addresses, because the state keeps the text, and each host has those of all others. */
const NAMED = 10;

const isNetwork = (address: string): boolean =>
  address.includes("/") && !address.endsWith(address.includes(":") ? "/128" : "/32");

/** A network admits many addresses, so it is never counted as one of them. */
function countAddresses(addresses: readonly string[]): string[] {
  const networks = addresses.filter(isNetwork);
  const singles = addresses.filter((address) => !isNetwork(address));
  return [
    ...(networks.length > NAMED ? [`${networks.length} networks`] : networks),
    ...(singles.length > 1 ? [`${singles.length} addresses`] : singles),
  ];
}

function describeOpenings({ ports, interfaces, ipv4, ipv6, openPort }: FirewallSpec): string {
  const addresses = [...ipv4, ...ipv6];
  const told = addresses.length > NAMED ? countAddresses(addresses) : addresses;
  const closed = ports.filter((port) => port !== openPort);
  const open = openPort
    ? `the relay's port ${openPort} open to any address (p2p:relay.open); `
    : "";
  return `${open}ports ${closed.join(", ")} open to ${[...interfaces, ...told].join(", ")} alone`;
}

/** Returns the names of what is installed and no longer wanted. */
function leftOver(found: object, wanted: readonly { readonly name: string }[]): string[] {
  return Object.keys(found).filter((name) => !wanted.some((item) => item.name === name));
}

/** Reports a host that another version has changed last. A first installation gets no such drift. */
export function compareVersion({ writtenBy, release }: Facts): Drift[] {
  if (writtenBy === undefined || (writtenBy === null && release.current === null)) return [];
  if (writtenBy?.version === VERSION && writtenBy.format === FORMAT) return [];
  return [
    differs({ kind: "version" }, "p2p-fleet version", VERSION, writtenBy?.version ?? "unknown"),
  ];
}
