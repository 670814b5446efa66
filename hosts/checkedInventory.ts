/** Defines the inventory after validation, and translates a host's snake_case YAML keys into the program's names. */

import { BlockList, isIP, isIPv4 } from "node:net";
import { canonicalIPv6, isTailnetIPv4, isTailnetIPv6, isUserName } from "./fields";
import { nvidiaGpus } from "./gpus";
import { type WrittenPrice } from "./price";
import { findProvider, INSTANCE_ID_KEYS, PROVIDERS } from "./providers";
import { type HostValues } from "./schema";
import { readStatus, type Status } from "./status";
import { type Suggest } from "./suggestions";

/** The daemon's port where an entry has no `p2p_port`. */
export const DEFAULT_PORT = 8770;

/** Describes one machine, with all defaults filled in. */
export interface Host {
  /** The host's key in the file is also its node ID. */
  readonly name: string;
  readonly status: Status;
  readonly role: string;
  readonly note: string;
  /** Holds `p2p_enabled`, or undefined if the file does not set it. */
  readonly p2pEnabled: boolean | undefined;
  /** Holds `p2p_managed`, or undefined if the file does not set it. */
  readonly p2pManaged: boolean | "installer" | undefined;
  readonly provider: string;
  /** Holds `cost_per_hour`, or undefined if the price is unknown. */
  readonly price: WrittenPrice | undefined;
  readonly isMac: boolean;
  /** True if only the host's name says that it is a Mac; it may well run Linux. */
  readonly isMacByName: boolean;
  readonly isContainer: boolean;
  /** Is true if the host has no TUN device, so that Tailscale must use userspace networking. */
  readonly needsUserspace: boolean;
  readonly isEphemeral: boolean;
  readonly supervisor: "systemd" | "supervisord" | "launchd" | "own";
  readonly ssh: {
    /** Holds `ssh_host`. It is empty if the file has none; such a host is refused, unless it is self-managed. */
    readonly host: string;
    readonly port: number;
    readonly user: string;
    /** Holds the user if `ssh_host` is written as `user@host`. */
    readonly userInHost: string | undefined;
    readonly keyPath: string | null;
    readonly hostKey: string | null;
    readonly jump: string | null;
  };
  /** Holds `ringrift_path`, the folder of the daemon's code, or undefined if the file does not set it. */
  readonly ringriftPath: string | undefined;
  readonly venvActivate: string | undefined;
  /** Holds the variables of `p2p_env`. */
  readonly environment: Readonly<Record<string, string>>;
  /** Holds `p2p_proxy`. If it is undefined, the host uses the fleet's proxy. */
  readonly proxy: string | undefined;
  readonly hasGpu: boolean;
  /** The entry has the key `gpu`, even if that says `none`. */
  readonly hasGpuKey: boolean;
  /** nvidia-smi must find this many GPUs. */
  readonly gpus: number;
  /** Holds `training_enabled`, or undefined if the file does not set it. */
  readonly trainingEnabled: boolean | undefined;
  readonly selfplayEnabled?: boolean | undefined;
  readonly port: number;
  readonly publicHost: string | undefined;
  /** The provider maps this port of `publicHost` to the forwarder's port. It is undefined without a mapping. */
  readonly publicPort: number | undefined;
  readonly url: string | null;
  /** Holds `p2p_number`. If it is undefined, the node's number is a hash of its name. */
  readonly number: number | undefined;
  /** Holds `p2p_key_generation`. Undefined means the first generation. */
  readonly keyGeneration: number | undefined;
  /** Other nodes try the network paths to this host in this order. Null means the fleet's order. */
  readonly methods: readonly ("tailscale" | "cloudflare" | "direct" | "relay")[] | null;
  readonly tailnetAddress: string | null;
  readonly natBlocked: boolean;
  readonly forceRelay: boolean;
  readonly relayCapable: boolean;
  /** Is set if the entry says `relay_capable: false`, and does not just lack the key. */
  readonly refusesToRelay?: true;
  /** Lists the relays that the entry names in `relay_primary` and the following keys, in order of preference. */
  readonly relayTargets: readonly { readonly key: string; readonly node: string }[];
  /** Holds the legacy key `p2p_voter`. */
  readonly voterFlag: boolean;
  /** Maps inventory keys such as `vast_instance_id` to the machine's ID at that provider. */
  readonly instanceIds: Readonly<Record<string, string>>;
  /** Holds `provider_scope`, the machine's region or project. */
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
  /** True if `methods` comes from the file, and is not the default. */
  readonly statesMethods?: boolean;
  readonly cloudflareEndpoint: string | null;
  readonly eloCoordinator: string | undefined;
  /** The top-level `preferred_leader`. */
  readonly preferredLeader: string | undefined;
  /** The top-level `undo_failover`. */
  readonly undoFailover?: string | undefined;
  /** Suggests a host name for a misspelt one. */
  readonly suggestName: Suggest;
  /** Maps each host whose entry has errors to its sorted error messages. Such a host is not deployed. */
  readonly refused: ReadonlyMap<string, readonly string[]>;
}

const NO_GPU = /^\s*(none|no|false|cpu|0|)\s*$/i;

/** Matches the names of your own machines, whose provider is `local`. */
const LOCAL = /^(mac|macbook|local|localhost)(-|$)/;

/**
 * Returns the entry's `provider`. Without that key, it guesses from the name's prefix, and then from an instance ID.
 */
export function providerOf(name: string, values: HostValues): string {
  if (values.provider) return values.provider;
  const providers = Object.entries(PROVIDERS);
  const byName = providers.find(([provider]) =>
    `${name.toLowerCase()}-`.startsWith(`${provider}-`),
  );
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

/** Returns whether `up` logs in to the host to install it. By default, it does not log in to Macs. */
export function isManaged(host: Pick<Host, "p2pManaged" | "supervisor" | "isMacByName">): boolean {
  if (host.p2pManaged === "installer") return true;
  return host.p2pManaged ?? (host.supervisor !== "launchd" || host.isMacByName);
}

/** Builds a host from the valid values of its entry, and fills in the defaults. */
export function toHost(name: string, values: HostValues): Host {
  const provider = providerOf(name, values);
  const isMac = describesMac(values) || /^(mac|macbook)(-|$)/i.test(name);
  const isContainer = values.is_container ?? Boolean(findProvider(provider)?.container);
  const relayKeys = [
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
    port: values.p2p_port ?? DEFAULT_PORT,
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
    relayTargets: relayKeys.flatMap((key) => {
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
