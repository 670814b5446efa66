/** Finds entries that look like hosts, but are ignored because they are not directly below `hosts`. */

import { type Finding, formatPath, type Path, quote, type Report } from "./finding";
import { isMapping, type PlainMapping } from "./mapping";

const ADDRESS_KEYS = ["ssh_host", "tailscale_ip"];

const hasAddress = (value: unknown): boolean =>
  isMapping(value) && ADDRESS_KEYS.some((key) => typeof value[key] === "string");

export function misplacedHostReports(root: PlainMapping, hosts: PlainMapping): Report[] {
  const entries = Object.values(hosts).filter(isMapping);
  // A YAML template that hosts merge with `<<` may have an address too. It is recognized by a host with the same
  // address.
  const isTemplate = (body: PlainMapping): boolean =>
    entries.some((host) =>
      [...ADDRESS_KEYS, "ssh_port"].every((key) => !(key in body) || body[key] === host[key]),
    );
  const search = (parent: PlainMapping, parentPath: Path): Report[] =>
    Object.entries(parent).flatMap(([name, body]) => {
      if (!isMapping(body)) return [];
      // A top-level section with nothing but machines, such as `old_hosts`, was put there on purpose.
      if (parent === root && body !== hosts && Object.values(body).every(hasAddress)) return [];
      const path = [...parentPath, name];
      const isMisplaced =
        body !== hosts && !Object.hasOwn(hosts, name) && hasAddress(body) && !isTemplate(body);
      return [...(isMisplaced ? [reportOf(name, path)] : []), ...search(body, path)];
    });
  return search(root, []);
}

/** Returns the findings which say that this host's entry is in the wrong place. */
export function findingsOfMisplaced(name: string, findings: readonly Finding[]): Finding[] {
  const [alone, nested] = [formatPath([name]), formatPath(["a", name]).slice(1)];
  return findings.filter(
    ({ code, path }) => code === "misplaced-host" && (path === alone || path.endsWith(nested)),
  );
}

function reportOf(name: string, path: Path): Report {
  return {
    code: "misplaced-host",
    path,
    atKey: true,
    message: `${quote(name)} looks like a host, but is ignored because it is not directly below \`hosts\``,
    hint: "put it among the other hosts, and indent it as they are",
  };
}
