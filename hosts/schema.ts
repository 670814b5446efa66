/**
 * Defines the type, default and meaning of every inventory key. docs/reference/inventory.md is generated from this
 * file.
 */

import * as z from "zod";
import * as is from "./fields";
import { readPrice } from "./price";
import { type InstanceIdKey, PROVIDERS } from "./providers";
import { type Provider } from "./providers/types";

/** Attaches a key's documentation to its zod type. */
function key<T extends z.ZodType>(type: T, doc: is.KeyDoc): T {
  return type.meta({ ...doc });
}

const bool = (description: string, fallback = "false") =>
  key(is.boolean(), { type: "boolean", default: fallback, description });
const instanceId = (provider: string) =>
  key(is.text(), {
    type: "text",
    default: "none",
    description: `Instance id at ${provider}; kept as it is written. No two active hosts share one.`,
  });
const relay = (rank: string) =>
  key(is.text(), {
    type: "host name",
    default: "none",
    description: `The relay that a host in relay mode prefers ${rank}.`,
  });

export const PATH_KINDS = ["tailscale", "cloudflare", "direct", "relay"] as const;
export const SUPERVISORS = ["systemd", "supervisord", "launchd", "own"] as const;

const providers = Object.entries(PROVIDERS);
const providersWith = (matches: (provider: Provider) => boolean, separator: string): string =>
  providers.flatMap(([name, provider]) => (matches(provider) ? [name] : [])).join(separator);

const instanceIds = Object.fromEntries(
  providers.flatMap(([, { idKey, title }]) => (idKey ? [[idKey, instanceId(title)]] : [])),
) as Record<InstanceIdKey, ReturnType<typeof instanceId>>;

/** Defines the keys of a host that this project uses. "New key" marks those that it adds to the daemon's own format. */
export const HOST_SCHEMA = {
  ssh_host: key(is.sshHost(), {
    type: "host name or IP address",
    default: "required, unless `p2p_managed` is false",
    description:
      "Where the controller logs in; `user@host` also sets the user. A host at `localhost` is deployed only if `p2p:controller` names it.",
  }),
  ssh_port: key(is.integer(1, 65_535), {
    type: "integer, 1 to 65535",
    default: "22",
    description:
      "SSH port. The pair of `ssh_host` and `ssh_port` identifies a machine behind a gateway.",
  }),
  ssh_user: key(is.userName(), {
    type: "login name",
    default: "root",
    description:
      "Login user, who also runs the daemon. One other than root needs passwordless sudo.",
  }),
  ssh_key: key(is.path(), {
    type: "path",
    default: "the ssh agent",
    description:
      "Private key on the controller, or the `.pub` file of a key in the ssh agent; `~` is the operator's home. See [SSH keys](../operate/hosts.md#ssh-keys).",
  }),
  ssh_host_key: key(is.publicKey(), {
    type: "public key",
    default: "none: untrusted",
    description:
      "The host's pinned key, `ssh-ed25519 AAAA…`. A host without one is not changed. **New key.**",
  }),
  ssh_jump: key(is.text(), {
    type: "host name, or user@host[:port]",
    default: "none",
    description:
      "The host through which SSH goes: a name of this file, or an address. **New key.**",
  }),
  ringrift_path: key(is.path(), {
    type: "path",
    default: "none: not deployed",
    description:
      "The ai-service directory on the host; if you give the repository's root, `/ai-service` is appended. `~` is the login user's home.",
  }),
  venv_activate: key(is.text(), {
    type: "text",
    default: "the system's python3",
    description:
      "`source <venv>/bin/activate` names the interpreter. The text is never run in a shell, and any other form selects the system's python3.",
  }),
  status: key(is.word(), {
    type: "word",
    default: "ready",
    description:
      "`ready` or `active`: deployed. Known inactive words (docs/reference/findings.md) are skipped; an unknown word refuses the host.",
  }),
  role: key(is.word(), {
    type: "word",
    default: "none",
    description:
      "`coordinator` may lead; `proxy` is never deployed. Other roles only matter to the daemon.",
  }),
  note: key(is.note(), {
    type: "text",
    default: "none",
    description:
      "A comment for people to read. On an active host, words such as `terminated` give a warning.",
  }),
  p2p_enabled: bool(
    "Whether the daemon runs on the host. Only `true` deploys.",
    "none: not deployed",
  ),
  p2p_managed: key(is.booleanOr("installer"), {
    type: "boolean, or installer",
    default: "true, except on macOS",
    description:
      "`false`: no run logs in; you install the host yourself from a folder. `installer`: the host is a Mac, and each run starts the installer on it over SSH ([self-managed](../operate/self-managed.md)). **New key.**",
  }),
  p2p_port: key(is.integer(1, 65_533), {
    type: "integer, 1 to 65533",
    default: "8770",
    description: "The daemon's port; it also uses this port plus 2.",
  }),
  p2p_public_host: key(is.hostAddress(), {
    type: "host name or IP address",
    default: "`ssh_host`, where it is public",
    description: "The address at which others reach the daemon directly.",
  }),
  p2p_public_port: key(is.integer(1, 65_535), {
    type: "integer, 1 to 65535",
    default: "the port itself",
    description:
      "Port of `p2p_public_host` that a provider maps to the path forwarder's port (`inboundPort` of `p2p:paths`): so a container can be reached directly. Used with path forwarders only.",
  }),
  p2p_url: key(is.httpsUrl(), {
    type: "https URL",
    default: "none",
    description: "The node's own tunnel, such as `https://gpu-7.example.com`. **New key.**",
  }),
  p2p_number: key(is.integer(1, 4_194_302), {
    type: "integer, 1 to 4194302",
    default: "a hash of the name",
    description:
      "The node's number, which gives its loopback address in 127.64.0.0/10. Only needed to settle a collision. **New key.**",
  }),
  p2p_key_generation: key(is.integer(1, 1_000_000), {
    type: "integer, 1 to 1000000",
    default: "1",
    description:
      "Raise it to give the node a new key and a new broker login, which revokes the old ones. **New key.**",
  }),
  p2p_methods: key(z.array(is.choice(PATH_KINDS)), {
    type: `list of ${PATH_KINDS.join(", ")}`,
    default: "`p2p_discovery.methods`",
    description:
      "Order in which paths to this host are tried, where they differ from the fleet's. **New key.**",
  }),
  p2p_env: key(is.variables(), {
    type: "mapping of names to values",
    default: "none",
    description:
      "Environment variables of this host's daemon and jobs; they override `p2p:env` ([jobs](../operate/jobs.md)). **New key.**",
  }),
  p2p_proxy: key(is.proxy(), {
    type: "http URL, system or none",
    default: "`p2p:proxy`",
    description:
      "This host's HTTP proxy, without a login ([proxy](../network/proxies.md)). **New key.**",
  }),
  p2p_voter: bool("Old way to flag a voter; used only where `p2p_voters` is absent."),
  tailscale_ip: key(is.tailnetAddress(), {
    type: "tailnet address",
    default: "none",
    description: "The node's address on the tailnet; null and empty mean none.",
  }),
  tailscale_ipv6: key(is.tailnetAddress(), {
    type: "tailnet address",
    default: "none",
    description: "The node's IPv6 address on the tailnet, used where there is no `tailscale_ip`.",
  }),
  is_container: bool(
    "A container without systemd: the daemon listens on loopback.",
    `true for ${providersWith(({ container }) => container !== null, " and ")}`,
  ),
  needs_userspace_tailscale: bool("The tailnet has no TUN device there.", "`is_container`"),
  is_ephemeral: bool("The machine may vanish; such voters give a warning."),
  nat_blocked: bool("Nobody can connect to the host: relay mode."),
  force_relay_mode: bool("Relay mode, also where the host could be reached."),
  relay_capable: bool("The host forwards for others."),
  relay_primary: relay("first"),
  relay_secondary: relay("second"),
  relay_tertiary: relay("third"),
  relay_quaternary: relay("fourth"),
  supervisor: key(is.choice(SUPERVISORS), {
    type: SUPERVISORS.join(", "),
    default: `systemd; launchd on macOS; supervisord at ${providersWith(({ container }) => container?.supervisor === "supervisord", " and ")}; own in other containers`,
    description: "What starts and restarts the daemon. **New key.**",
  }),
  provider: key(is.label(), {
    type: "word of letters, digits, dashes",
    default: "from the name's prefix",
    description: `Who rents the machine out: ${providersWith(() => true, ", ")}, local.`,
  }),
  // Only `fleet status` uses the price, so a mistake in it does not refuse the host.
  cost_per_hour: key(z.unknown().transform(readPrice), {
    type: "price",
    default: "unknown",
    description:
      "The machine's hourly price: `0.35` in US dollars, or `0.012 EUR`. `fleet sync` records it where it can ([cost](../operate/status.md#cost)). **New key.**",
  }),
  gpu: key(is.text(), {
    type: "text",
    default: "none",
    description:
      "GPU model and number, such as `2x RTX 4090`; NVIDIA's are [checked](../reference/status.md#the-gpu-check). The text `none` means none. `MPS` marks a Mac.",
  }),
  training_enabled: key(is.daemonFlag(), {
    type: "boolean",
    default: "true, except on the leader",
    description:
      "The daemon reads this key. Runs are yellow while a host has a `gpu` and may train, but lacks torch.",
  }),
  selfplay_enabled: key(is.daemonFlag(), {
    type: "boolean",
    default: "true, except on the leader",
    description:
      "The daemon reads this key. A host that neither plays nor trains is [meant to be idle](../reference/status.md#nodes-that-are-meant-to-be-idle).",
  }),
  ...instanceIds,
  provider_scope: key(is.text(), {
    type: "text",
    default: "unknown",
    description:
      "The machine's account and region at AWS, its project at Nebius, or a label for its account at Vast.ai, RunPod and Vultr. `fleet sync` records it ([rentals](../operate/rentals.md#regions-and-projects)). **New key.**",
  }),
} as const satisfies Record<string, z.ZodType>;

export type HostEntryKey = keyof typeof HOST_SCHEMA;
export type HostValues = { readonly [K in HostEntryKey]?: z.output<(typeof HOST_SCHEMA)[K]> };

/**
 * A host is refused if one of these keys has an invalid value. Do not add keys to this list: an existing inventory may
 * already use a new key for something else, so an invalid value there is only ignored with a warning.
 */
export const STRICT_KEYS: ReadonlySet<string> = new Set(
  `ssh_host ssh_port ssh_user ssh_key ssh_host_key ssh_jump ringrift_path venv_activate status role note p2p_enabled
   p2p_port p2p_public_host p2p_public_port p2p_url p2p_number p2p_methods p2p_voter tailscale_ip tailscale_ipv6
   is_container needs_userspace_tailscale is_ephemeral nat_blocked force_relay_mode relay_capable relay_primary
   relay_secondary relay_tertiary relay_quaternary supervisor provider gpu
   vast_instance_id runpod_id nebius_id vultr_id hetzner_id aws_instance_id`.split(/\s+/),
);

/** Only the daemon or other tools use these keys of a host. They are not reported as unknown. */
export const FOREIGN_HOST_KEYS: ReadonlySet<string> = new Set(
  `region memory_gb cpus gpu_vram_gb disable_gpu_tree
   gauntlet_enabled export_enabled skip_sync_receive sync_to_mac_studio_owc p2p_priority_boost
   storage_paths storage_type use_external_storage external_storage_path max_parallel_jobs
   socks5_port cloudflare_tunnel cloudflare_service_token_id cloudflare_service_token_secret
   worker_url worker_port bandwidth_mbps cuda_capable preferred_workloads excluded_workloads
   data_server_port data_server_url is_coordinator nfs_enabled bootstrap_peers cgnat_detected
   ssh_proxy p2p_loopback p2p_paths`.split(/\s+/),
);

/** Defines the keys below `p2p_discovery`. */
export const DISCOVERY_SCHEMA = {
  methods: key(z.array(is.choice(PATH_KINDS)), {
    type: `list of ${PATH_KINDS.join(", ")}`,
    default: PATH_KINDS.join(", "),
    description: "Order in which paths between nodes are tried.",
  }),
  cloudflare_endpoint: key(is.httpsUrl(), {
    type: "https URL",
    default: "none",
    description: "The URL that the voters share at Cloudflare (the entry).",
  }),
} as const satisfies Record<string, z.ZodType>;

export const FLEET_SCHEMA = {
  hosts: {
    type: "mapping",
    default: "required",
    description: "Host name to host. The name is the node id.",
  },
  p2p_voters: {
    type: "list of host names",
    default: "hosts with `p2p_voter: true`",
    description: "The declared voters; the quorum is floor(n / 2) + 1 of them.",
  },
  p2p_discovery: {
    type: "mapping",
    default: "none",
    description: "How nodes find and reach each other. **New key.**",
  },
  preferred_leader: {
    type: "host name",
    default: "none",
    description: "The coordinator that leads ([leader](../operate/leader.md)).",
  },
  undo_failover: {
    type: "text",
    default: "none",
    description:
      "The time of a [failover](../operate/failover.md#after-a-failover) to undo. The leader that this file names then leads again. **New key.**",
  },
  elo_sync: {
    type: "mapping",
    default: "none",
    description:
      "Only `coordinator`, a host name, is used: that host leads if it is a coordinator and `preferred_leader` does not choose another.",
  },
} as const satisfies Record<string, is.KeyDoc>;

export const VOTER_SCHEMA = is.nodeName();

/** Only the daemon or other tools use these top-level keys. They are not reported as unknown. */
export const FOREIGN_FLEET_KEYS: ReadonlySet<string> = new Set(
  `disk_management consolidation sync_routing auto_sync protocols provider_timeouts
   raft_members coordinator_nodes p2p_nodes nodes groups lab`.split(/\s+/),
);
