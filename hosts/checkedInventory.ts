/** The checked inventory. Only this file translates the YAML's snake_case into the program's names. */

import { BlockList, isIP, isIPv4 } from "node:net";
import { canonicalIPv6, isTailnetIPv4, isTailnetIPv6, isUserName } from "./fields";
import { nvidiaGpus } from "./gpus";
import { type WrittenPrice } from "./price";
import { type Suggest } from "./suggestions";
import { findProvider, INSTANCE_ID_KEYS, PROVIDERS } from "./providers";
import { type HostValues } from "./schema";
import { readStatus, type Status } from "./status";

/** One machine; every default is filled in. */
export interface Host {
  /** Key in the file; also the node id. */
  readonly name: string;
  readonly status: Status;
  readonly role: string;
  readonly note: string;
  /** `p2p_enabled`; undefined if the file does not set it. */
  readonly p2pEnabled: boolean | undefined;
  /** `p2p_managed`; undefined if the file does not set it. */
  readonly p2pManaged: boolean | "installer" | undefined;
  readonly provider: string;
  /** `cost_per_hour`; undefined if it is unknown. */
  readonly price: WrittenPrice | undefined;
  readonly isMac: boolean;
  /** True if only the host's name says that it is a Mac; it may well run Linux. */
  readonly isMacByName: boolean;
  readonly isContainer: boolean;
  readonly needsUserspace: boolean;
  readonly isEphemeral: boolean;
  readonly supervisor: "systemd" | "supervisord" | "launchd" | "own";
  readonly ssh: {
    /** `ssh_host`. It is empty if the file has none; such a host is refused, unless it is self-managed. */
    readonly host: string;
    readonly port: number;
    readonly user: string;
    readonly userInHost: string | undefined;
    readonly keyPath: string | null;
    readonly hostKey: string | null;
    readonly jump: string | null;
  };
  /** `ringrift_path` as written, without trailing slashes; undefined if there is no checkout. */
  readonly ringriftPath: string | undefined;
  readonly venvActivate: string | undefined;
  /** `p2p_env`. */
  readonly environment: Readonly<Record<string, string>>;
  /** `p2p_proxy`; undefined means the fleet's proxy. */
  readonly proxy: string | undefined;
  readonly hasGpu: boolean;
  /** The entry has the key `gpu`, even if that says `none`. */
  readonly hasGpuKey: boolean;
  /** Number of GPUs that nvidia-smi has to find. */
  readonly gpus: number;
  /** `training_enabled`; undefined if the file does not set it. */
  readonly trainingEnabled: boolean | undefined;
  readonly selfplayEnabled?: boolean | undefined;
  readonly port: number;
  readonly publicHost: string | undefined;
  /** Port of `publicHost` that is mapped to the path forwarder's; undefined: the same port. */
  readonly publicPort: number | undefined;
  readonly url: string | null;
  /** Explicit node number; undefined: the hash of the name. */
  readonly number: number | undefined;
  /** `p2p_key_generation`; undefined means the first generation. */
  readonly keyGeneration: number | undefined;
  /** Order of the paths to this host; null: the fleet's. */
  readonly methods: readonly ("tailscale" | "cloudflare" | "direct" | "relay")[] | null;
  readonly tailnetAddress: string | null;
  readonly natBlocked: boolean;
  readonly forceRelay: boolean;
  readonly relayCapable: boolean;
  /** Is set if the entry says `relay_capable: false`, and does not just lack the key. */
  readonly refusesToRelay?: true;
  /** Named relays with their keys, preferred first. */
  readonly relayTargets: readonly { readonly key: string; readonly node: string }[];
  readonly voterFlag: boolean;
  /** Provider's instance ids by key. */
  readonly instanceIds: Readonly<Record<string, string>>;
  /** `provider_scope`: its region or project. */
  readonly providerScope?: string | undefined;
}

/** An entry of `p2p_voters`, and its place in the list. */
export interface DeclaredVoter {
  readonly node: string;
  readonly index: number;
}

export interface CheckedInventory {
  /** The hosts in file order. Those whose body is not a mapping, or whose name is invalid, are in `refused` only. */
  readonly hosts: ReadonlyMap<string, Host>;
  /** Every host name of the file. */
  readonly names: readonly string[];
  /** Declared voters in file order, duplicates included; undefined where `p2p_voters` is absent. */
  readonly voters: readonly DeclaredVoter[] | undefined;
  readonly methods: readonly ("tailscale" | "cloudflare" | "direct" | "relay")[];
  readonly cloudflareEndpoint: string | null;
  readonly eloCoordinator: string | undefined;
  /** The top-level `preferred_leader`. */
  readonly preferredLeader: string | undefined;
  /** The top-level `undo_failover`. */
  readonly undoFailover?: string | undefined;
  /** Suggests a host name for a misspelt one. */
  readonly suggestName: Suggest;
  /** The sorted error messages of each refused host, by its name. */
  readonly refused: ReadonlyMap<string, readonly string[]>;
}

const NO_GPU = /^\s*(none|no|false|cpu|0|)\s*$/i;

/** Matches the names of your own machines, whose provider is `local`. */
const LOCAL = /^(mac|macbook|local|localhost)(-|$)/;

/** @returns the provider by key, else by the name's prefix, else by an instance id, else `unknown` */
export function providerOf(name: string, values: HostValues): string {
  if (values.provider) return values.provider;
  const providers = Object.entries(PROVIDERS);
  const byName = providers.find(([, { names }]) => names.test(name.toLowerCase()));
  if (byName) return byName[0];
  if (LOCAL.test(name.toLowerCase())) return "local";
  const byId = providers.find(([, { idKey }]) => idKey !== null && values[idKey]);
  return byId ? byId[0] : "unknown";
}

function describesMac(values: HostValues): boolean {
  return (
    values.supervisor === "launchd" ||
    (values.p2p_managed === "installer" && values.supervisor === undefined) ||
    (values.ringrift_path ?? "").startsWith("/Users/") ||
    /\bMPS\b/.test(values.gpu ?? "")
  );
}

function supervisorOf(values: HostValues, provider: string, isMac: boolean, container: boolean) {
  if (values.supervisor) return values.supervisor;
  if (isMac) return "launchd";
  if (!container) return "systemd";
  return findProvider(provider)?.container?.supervisor ?? "own";
}

/** Returns `tailscale_ip`, else a tailnet address that stands in `ssh_host`, else `tailscale_ipv6`. */
function tailnetAddressOf(values: HostValues): string | null {
  const sshHost = values.ssh_host?.host ?? "";
  const fromSsh = isTailnetIPv6(sshHost)
    ? canonicalIPv6(sshHost)
    : isTailnetIPv4(sshHost)
      ? sshHost
      : undefined;
  return values.tailscale_ip ?? fromSsh ?? values.tailscale_ipv6 ?? null;
}

/** Returns the user in whose home a self-managed host's checkout is. Without a login, the daemon runs as that user. */
function homeOwnerOf(values: HostValues): string | undefined {
  if (values.p2p_managed !== false || values.ssh_host !== undefined) return undefined;
  const name = /^\/(?:Users|home)\/([^/]+)\//.exec(values.ringrift_path ?? "")?.[1];
  return name !== undefined && name !== "Shared" && isUserName(name) ? name : undefined;
}

/** Returns whether runs log in to the host. On macOS they do not by default. */
export function isManaged(host: Pick<Host, "p2pManaged" | "supervisor" | "isMacByName">): boolean {
  if (host.p2pManaged === "installer") return true;
  return host.p2pManaged ?? (host.supervisor !== "launchd" || host.isMacByName);
}

export function toHost(name: string, values: HostValues): Host {
  const provider = providerOf(name, values);
  const isMac = describesMac(values) || /^(mac|macbook)(-|$)/i.test(name);
  const isContainer = values.is_container ?? Boolean(findProvider(provider)?.container);
  const targets = [
    "relay_primary",
    "relay_secondary",
    "relay_tertiary",
    "relay_quaternary",
  ] as const;
  return {
    name,
    status: readStatus(values.status),
    role: values.role ?? "",
    note: values.note ?? "",
    p2pEnabled: values.p2p_enabled,
    p2pManaged: values.p2p_managed,
    provider,
    price: values.cost_per_hour,
    isMac,
    isMacByName: isMac && !describesMac(values),
    isContainer,
    needsUserspace: values.needs_userspace_tailscale ?? isContainer,
    isEphemeral: values.is_ephemeral ?? false,
    supervisor: supervisorOf(values, provider, isMac, isContainer),
    ssh: {
      host: values.ssh_host?.host ?? "",
      port: values.ssh_port ?? 22,
      user: values.ssh_user ?? values.ssh_host?.user ?? homeOwnerOf(values) ?? "root",
      userInHost: values.ssh_host?.user,
      keyPath: values.ssh_key ?? null,
      hostKey: values.ssh_host_key ?? null,
      jump: values.ssh_jump ?? null,
    },
    ringriftPath: values.ringrift_path,
    venvActivate: values.venv_activate,
    environment: values.p2p_env ?? {},
    proxy: values.p2p_proxy,
    hasGpu: !NO_GPU.test(values.gpu ?? ""),
    hasGpuKey: values.gpu !== undefined,
    gpus: isMac ? 0 : nvidiaGpus(values.gpu),
    trainingEnabled: values.training_enabled,
    selfplayEnabled: values.selfplay_enabled,
    port: values.p2p_port ?? 8770,
    publicHost: values.p2p_public_host,
    publicPort: values.p2p_public_port,
    url: values.p2p_url ?? null,
    number: values.p2p_number,
    keyGeneration: values.p2p_key_generation,
    methods: values.p2p_methods && values.p2p_methods.length > 0 ? values.p2p_methods : null,
    tailnetAddress: tailnetAddressOf(values),
    natBlocked: values.nat_blocked ?? false,
    forceRelay: values.force_relay_mode ?? false,
    relayCapable: values.relay_capable ?? false,
    ...(values.relay_capable === false && { refusesToRelay: true }),
    relayTargets: targets.flatMap((key) => {
      const node = values[key];
      return node === undefined ? [] : [{ key, node }];
    }),
    voterFlag: values.p2p_voter ?? false,
    providerScope: values.provider_scope,
    instanceIds: Object.fromEntries(
      INSTANCE_ID_KEYS.flatMap((key) => {
        const id = values[key];
        return id === undefined ? [] : [[key, id]];
      }),
    ),
  };
}

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet("127.0.0.0", 8, "ipv4");
LOOPBACK.addAddress("::1", "ipv6");

/** Names that /etc/hosts of common systems gives to the loopback. */
const LOOPBACK_NAME =
  /^(.*\.)?(localhost[46]?|ip6-localhost|ip6-loopback)(\.localdomain[46]?)?\.?$/i;

/** Returns whether the address is localhost, in 127.0.0.0/8 or ::1, in any notation. */
export function isLoopback(address: string): boolean {
  // Called several times for every host, so it must be fast.
  if (isIPv4(address)) return address.startsWith("127.");
  return LOOPBACK_NAME.test(address) || isListed(address, LOOPBACK);
}

/** Returns whether the list holds the address. One such as `::ffff:127.0.0.1` counts as IPv4. */
export function isListed(address: string, list: BlockList): boolean {
  const plain = address.replace(/%.*$/, "");
  const family = isIP(plain);
  return family !== 0 && list.check(plain, family === 6 ? "ipv6" : "ipv4");
}
