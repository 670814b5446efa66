import { FORMAT, VERSION } from "../version";
import { sha256, shortDigest } from "./digest";
import { type Drift } from "./drift";
import { type Alteration, type Facts, type SupportFact } from "./facts";
import { lineDiff } from "../diff";
import { type FirewallSpec, type PreparePresent, type RenderedService } from "./spec";
import { sourceFor } from "./toolSource";

/** Returns the drift of tools that are missing, of another version, changed, or no longer wanted. */
export function compareTools({ tools }: Pick<PreparePresent, "tools">, facts: Facts): Drift[] {
  const wanted = tools.flatMap(({ name, version, sources, wheel }): Drift[] => {
    // A Mac takes its programs from Homebrew.
    if (facts.init === "launchd" && !wheel) return [];
    const found = facts.tools[name];
    const source = wheel ?? sourceFor(facts.arch, sources);
    if (found === undefined) return [{ what: name, want: version, is: "absent" }];
    if (found.version !== version) return [{ what: name, want: version, is: found.version }];
    if (!found.intact)
      return [{ what: name, want: version, is: `its ${wheel ? "file" : "binary"} was changed` }];
    // For an unknown machine type the host reports an error in a step.
    if (source === undefined || found.digest === source.sha256) return [];
    return [{ what: name, want: version, is: `${version} of another checksum` }];
  });
  return [...wanted, ...unwanted(Object.keys(facts.tools), tools, () => "installed")];
}

/** Returns the drift of support services that are outdated, not ready, not started at boot, or no longer wanted. */
export function compareSupport(
  { services }: Pick<PreparePresent, "services">,
  facts: Facts,
): Drift[] {
  const wanted = services.flatMap((service): Drift[] => {
    const found = facts.services[service.name];
    const what = `service ${service.name}`;
    if (found === undefined) return [{ what, want: "running", is: "absent" }];
    const why = found.lastError ?? found.detail;
    if (found.state !== "running")
      return [{ what, want: "running", is: `${found.state}${why ? `: ${why}` : ""}` }];
    const drift = compareInstalled(what, service, found, facts);
    if (found.ready === false) drift.push({ what, want: "ready", is: `not ready: ${why}` });
    return drift;
  });
  const state = (name: string): string => facts.services[name]?.state ?? "present";
  const rest = unwanted(Object.keys(facts.services), services, state);
  return [...wanted, ...rest.map((item) => ({ ...item, what: `service ${item.what}` }))];
}

/** Returns the drift of a service's files, and of what it was started from. */
export function compareInstalled(
  what: string,
  service: RenderedService,
  found: SupportFact,
  facts: Facts,
): Drift[] {
  const drift: Drift[] = [];
  // Edited files follow below, with their lines.
  const isNamed = found.digest === null && found.alterations.length > 0;
  if (found.digest !== service.digest && !isNamed)
    drift.push({ what, want: service.digest, is: found.digest ?? "edited" });
  if (found.file?.digest !== sha256(service.service)) drift.push(editedText(what, service, found));
  if (found.enabled === false && facts.init === "systemd")
    drift.push({ what: `${what} at boot`, want: "enabled", is: "not enabled" });
  drift.push(...compareUnit(`${what} file`, found));
  return drift;
}

/** Reports drop-ins and edits that change a service, and a file that systemd has not loaded yet. */
export function compareUnit(
  what: string,
  { alterations, stale }: Pick<SupportFact, "alterations" | "stale">,
): Drift[] {
  const told = alterations.map(asDrift);
  // systemd sets the same flag for a drop-in that it has not loaded yet.
  if (!stale || told.length > 0) return told;
  return [{ what, want: "read", is: "changed since systemd has read it" }];
}

export function asDrift({ detail, ...item }: Alteration): Drift {
  return { ...item, ...(detail === undefined ? {} : { detail }) };
}

function editedText(what: string, { service }: RenderedService, { file }: SupportFact): Drift {
  const detail = file?.text === undefined ? {} : { detail: lineDiff(file.text, service) };
  return { what: `${what} file`, want: "present", is: file ? "edited" : "absent", ...detail };
}

/** Returns the drift of our firewall rules, if they are changed, outdated, not loaded at boot, or no longer wanted. */
export function compareFirewall(
  { firewall: wanted }: Pick<PreparePresent, "firewall">,
  { firewall: found }: Facts,
): Drift[] {
  const what = "firewall";
  if (wanted === null) {
    return found === null ? [] : [{ what, want: "no rule of ours", is: `rules ${found.state}` }];
  }
  // A container without the right to filter cannot be repaired: the report has a note instead.
  if (found !== null && !found.able) return [];
  const want = describeOpenings(wanted);
  if (found === null || found.state === "absent") return [{ what, want, is: "absent" }];
  const detail = found.edits === null ? {} : { detail: found.edits };
  if (found.digest !== shortDigest(wanted))
    return [{ what, want, is: "outdated rules", ...detail }];
  if (found.state === "edited") return [{ what, want, is: "edited", ...detail }];
  return found.boot ? [] : [{ what: "firewall at boot", want: "applied", is: "not applied" }];
}

/** Drift names at most this many addresses, because the state keeps the text, and each host has those of all others. */
const NAMED = 10;

function describeOpenings({ ports, interfaces, ipv4, ipv6, openPort }: FirewallSpec): string {
  const addresses = [...ipv4, ...ipv6];
  const told = addresses.length > NAMED ? [`${addresses.length} addresses`] : addresses;
  const closed = ports.filter((port) => port !== openPort);
  const open = openPort
    ? `the relay's port ${openPort} open to any address (p2p:relay.open); `
    : "";
  return `${open}ports ${closed.join(", ")} open to ${[...interfaces, ...told].join(", ")} alone`;
}

/** Returns drift for each installed item that is no longer wanted. */
function unwanted(
  found: readonly string[],
  wanted: readonly { readonly name: string }[],
  is: (name: string) => string,
): Drift[] {
  return found
    .filter((name) => !wanted.some((item) => item.name === name))
    .map((name) => ({ what: name, want: "absent", is: is(name) }));
}

/** Reports a host that another version has changed last. A first installation gets no such drift. */
export function compareVersion({ writtenBy, release }: Facts): Drift[] {
  if (writtenBy === undefined || (writtenBy === null && release.current === null)) return [];
  if (writtenBy?.version === VERSION && writtenBy.format === FORMAT) return [];
  return [{ what: "p2p-fleet version", want: VERSION, is: writtenBy?.version ?? "unknown" }];
}
