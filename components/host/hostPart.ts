import { sha256 } from "./digest";
import { type HostPart, type ManagedFile } from "./spec";

/** Maps the module to its requirement. Without this module the daemon silently ignores its SOCKS proxy. */
export const SOCKS_CLIENT: Readonly<Record<string, string>> = { aiohttp_socks: "aiohttp-socks" };

export const EMPTY_PART: HostPart = {
  tools: [],
  files: [],
  services: [],
  secrets: [],
  pythonWanted: {},
  environment: {},
};

/** Describes a file whose text is part of the host's spec. */
export function plain(path: string, text: string, owner: string): ManagedFile {
  return { path, text, digest: sha256(text), mode: "0644", owner };
}

/** Describes a file whose text is sent separately, and which the spec names by its digest. */
export function staged(path: string, text: string): ManagedFile {
  return { path, staged: true, digest: sha256(text), mode: "0644", owner: "root" };
}

/**
 * Joins all parts of a host, in their order. Features may share a tool or a file if they want the same.
 * @throws when two parts want different things under one name: that is a mistake of ours
 */
export function joinParts(parts: readonly HostPart[]): HostPart {
  const reserved = unique(
    parts,
    "port",
    (part) => part.reserved ?? [],
    ({ port }) => String(port),
  );
  const path = [...new Set(parts.flatMap((part) => part.path ?? []))];
  const starter = parts.flatMap((part) => part.starter ?? []);
  const transfers = parts.find((part) => part.transfers)?.transfers;
  const limits = parts.find((part) => part.limits)?.limits;
  const teamServices = parts.flatMap((part) => part.teamServices ?? []);
  const ports = parts.flatMap((part) => part.ports ?? []);
  return {
    tools: unique(
      parts,
      "tool",
      (part) => part.tools,
      (tool) => tool.name,
    ),
    files: unique(
      parts,
      "file",
      (part) => part.files,
      (file) => file.path,
    ),
    services: unique(
      parts,
      "service",
      (part) => part.services,
      (service) => service.name,
    ),
    secrets: unique(
      parts,
      "secret file",
      (part) => part.secrets,
      (file) => file.path,
    ),
    pythonWanted: merge(parts, "module", (part) => part.pythonWanted),
    environment: merge(parts, "variable", (part) => part.environment),
    ...(path.length === 0 ? {} : { path }),
    ...(starter.length === 0 ? {} : { starter }),
    ...(transfers ? { transfers } : {}),
    ...(limits ? { limits } : {}),
    ...(teamServices.length === 0 ? {} : { teamServices }),
    ...(ports.length === 0 ? {} : { ports }),
    ...(reserved.length === 0 ? {} : { reserved }),
  };
}

function unique<T>(
  parts: readonly HostPart[],
  what: string,
  list: (part: HostPart) => readonly T[],
  key: (item: T) => string,
): T[] {
  const found = new Map<string, T>();
  for (const item of parts.flatMap(list)) {
    const same = found.get(key(item));
    // Texts of secret files must not be shown, so the message has only the name.
    if (same !== undefined && JSON.stringify(same) !== JSON.stringify(item))
      throw new Error(`two features want a different ${what} ${key(item)}`);
    if (same === undefined) found.set(key(item), item);
  }
  return [...found.values()];
}

function merge(
  parts: readonly HostPart[],
  what: string,
  values: (part: HostPart) => Readonly<Record<string, string>>,
): Record<string, string> {
  const entries = unique(
    parts,
    what,
    (part) => Object.entries(values(part)),
    ([name]) => name,
  );
  return Object.fromEntries(entries);
}
