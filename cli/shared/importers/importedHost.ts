/** An inventory of this many hosts is about as large as one may be. */
export const MAX_HOSTS = 10_000;

export const tooManyHosts = (): Error => new Error(`it has more than ${MAX_HOSTS} hosts`);

/** A host from another tool's file, with this project's keys. */
export interface ImportedHost {
  readonly name: string;
  readonly ssh_host: string;
  readonly ssh_port?: number;
  readonly ssh_user?: string;
  readonly ssh_key?: string;
  readonly ssh_jump?: string;
}

export interface Imported {
  /** The hosts, in the order of the file. */
  readonly hosts: readonly ImportedHost[];
  /** Settings without a key in this project, and entries that could not be read; sorted. */
  readonly ignored: readonly string[];
}

export const isPortNumber = (port: number): boolean =>
  Number.isInteger(port) && port > 0 && port <= 65_535;

/** Creates a host from texts. Empty values are left out; an invalid port is added to `ignored`. */
export function importedHost(
  name: string,
  values: Readonly<Record<"host" | "port" | "user" | "key" | "jump", string | undefined>>,
  ignored: Set<string>,
): ImportedHost {
  const port = Number(values.port || 22);
  const isPort = isPortNumber(port);
  if (!isPort) ignored.add(`the port of ${name} (not a port number)`);
  return {
    name,
    ssh_host: (values.host || name).replace(/^\[(.*)\]$/, "$1"),
    ...(isPort && port !== 22 ? { ssh_port: port } : {}),
    ...(values.user ? { ssh_user: values.user } : {}),
    ...(values.key ? { ssh_key: values.key } : {}),
    ...(values.jump ? { ssh_jump: values.jump } : {}),
  };
}
