/**
 * Defines the plan, which says what will be done with every host and why. It depends only on the inventory and the
 * settings.
 * A path is a way in which nodes connect, such as the tailnet or a tunnel. A forwarder is the proxy on each host that
 * carries the daemon's traffic over a path that works. A voter is effective if it is deployed and reachable.
 */

export type PlannedAction = "deploy" | "skip" | "refused";

/**
 * Names the program that starts and restarts the daemon. `own` means a supervisord that we install in our venv, and
 * that the container's start script launches.
 */
export type Supervisor = "systemd" | "supervisord" | "launchd" | "own";

/** Tailnet traffic reaches the host's processes through a TUN device, or through tailscaled's userspace networking. */
export type Networking = "tun" | "userspace";

/** Says where the daemon listens and, if on all addresses, whether our firewall rules protect its ports. */
export type Exposure = "loopback" | "all, firewalled" | "all, exposed";

export type PathKind = "tailscale" | "cloudflare" | "direct" | "relay" | "none";

/** Says how to log in to a host over SSH. `~` in `keyPath` is the operator's home. */
export interface Connection {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** Locates the private key on the machine that runs Pulumi. If it is null, the ssh agent is used. */
  readonly keyPath: string | null;
  /** Holds the pinned host key in authorized_keys format. Without one, the host is untrusted and is not changed. */
  readonly hostKey: string | null;
  readonly jump: Jump | null;
}

export interface Jump extends Omit<Connection, "jump"> {
  /** Inventory name, when the jump host is one of the file's hosts. */
  readonly name: string | null;
}

/** Holds the host's address on each path. An address is null if that path does not lead to the host. */
export interface Addresses {
  /** Tailnet IPv4 or IPv6. */
  readonly tailscale: string | null;
  /** https URL of the node's own tunnel. */
  readonly cloudflare: string | null;
  /** Public address or DNS name. */
  readonly direct: string | null;
}

/** A path that this stack creates and that is not in the inventory yet. */
export type PlannedPath = "tailscale" | "cloudflare";

/** Paths to a host: known addresses, and paths that this stack will create. */
export interface NodePaths {
  readonly addresses: Addresses;
  /** Paths that will be created. Only path forwarders use them, because daemons do not detect new paths. */
  readonly planned: readonly PlannedPath[];
}

/** Names the host's Python. Missing packages go into our own venv, which also sees this interpreter's packages. */
export interface Interpreter {
  /** Absolute path, or `python3` to be found on the host. */
  readonly path: string;
  readonly origin: "venv_activate" | "system";
}

/** Says which Tailscale auth key the host uses to join the tailnet. */
export interface AuthKeyClass {
  /** Name of the key class, such as `vast-nodes`. */
  readonly class: string;
  /** Tags of the device, sorted. */
  readonly tags: readonly string[];
}

/** `gone` and `inactive` come from the status. A host `on-localhost` is deployed only from that machine itself. */
export type SkipKind =
  "gone" | "inactive" | "not-enabled" | "proxy" | "no-checkout" | "on-localhost";

interface HostPlanBase {
  readonly name: string;
  /** Set for a skipped host. Decisions read this; `reason` is for people. */
  readonly skipKind?: SkipKind;
  readonly reason: string;
  readonly provider: string;
  /** Stable number of the node, 1 to 4194302; null for a refused host. */
  readonly number: number | null;
}

/** A host that is not deployed: `skip` if the file says so, `refused` if its entry has errors. */
export interface IdleHostPlan extends HostPlanBase {
  readonly action: "skip" | "refused";
  /** True if our files have to be removed from it (`status: retired`). */
  readonly leaving: boolean;
  /** Set for a refused host whose status says that it has left for good. */
  readonly markedGone?: true;
  /** Is used to log in and remove our files. It is null if the host is not leaving, or is self-managed. */
  readonly connection: Connection | null;
}

/** A host that will run the daemon. */
export interface DeployHostPlan extends HostPlanBase {
  readonly action: "deploy";
  /**
   * Is set for `p2p_managed: false`. The host is a full member, but its owners install it by hand, and we never log in.
   * It still has a `connection`, which names the daemon's user and the host key from which the node's key is derived.
   * @default false
   */
  readonly selfManaged?: true;
  /**
   * Is set for `p2p_managed: installer`: `up` copies an installer to this Mac and runs it. If sudo needs a password
   * there, the host also counts as self-managed.
   */
  readonly byInstaller?: true;
  readonly connection: Connection;
  readonly supervisor: Supervisor;
  readonly container: boolean;
  readonly networking: Networking;
  /** Names the first path that leads to this host, and says why it was chosen. */
  readonly transport: { readonly kind: PathKind; readonly reason: string };
  /** Absolute home of the login user on the host. */
  readonly home: string;
  /** Absolute path of the ai-service directory. */
  readonly aiServicePath: string;
  readonly interpreter: Interpreter;
  readonly number: number;
  /** The node's loopback address, 127.64.0.0/10 plus its number; the same on every host. */
  readonly loopback: string;
  /** TCP port of the daemon. */
  readonly port: number;
  /** Other hosts connect to this TCP port. It is the forwarder's port if there is one, or else the daemon's. */
  readonly networkPort: number;
  /** Other hosts dial this port at the direct address. It equals `networkPort`, unless the provider maps ports. */
  readonly directPort: number;
  /** True where connections between nodes go through the path forwarders. */
  readonly forwarded: boolean;
  /** The paths to this host are tried in this order. Null means the fleet's order. */
  readonly methods: readonly PathKind[] | null;
  /** The daemon binds this address. */
  readonly listen: string;
  /** Says from where the daemon can be reached. */
  readonly exposure: Exposure;
  /** The daemon announces this address to its peers. */
  readonly advertise: string;
  readonly addresses: Addresses;
  /** The stack will create these paths in addition to `addresses`. The list is empty without forwarders. */
  readonly planned: readonly PlannedPath[];
  /**
   * Is true if the node can reach the fleet only at the URL that the voters share. It fetches the list of nodes there.
   */
  readonly entryOnly: boolean;
  /** Lists the nodes for the daemon's `--peers`, sorted: the effective voters and the relays, except this node. */
  readonly peers: readonly string[];
  /** Lists the `host:port` or URL at which this node dials each of `peers`. With `entryOnly`, `ENTRY_PEER` follows. */
  readonly peerAddresses: readonly string[];
  /** Lists the relays among `peerAddresses`. It is empty outside relay mode. */
  readonly relayAddresses: readonly string[];
  /** The daemon contacts these nodes first. The list is never empty. */
  readonly seeds: readonly string[];
  /** True when heartbeats go through a relay. */
  readonly relay: boolean;
  readonly relayReason: string | null;
  /** This node may use these relays, in order of preference. */
  readonly relays: readonly string[];
  /** The node stays connected to these relays, so that others can reach it through them (`p2p:relay`). */
  readonly mailboxes: readonly string[];
  /** Is set if the node has mailboxes only because of `p2p:relay: open`. Its daemon's settings ignore them. */
  readonly spareMailboxes?: true;
  /** Is set on a relay whose forwarder's port is opened to any address, once certificates are required. */
  readonly openRelay?: true;
  /** Is true if this host relays for others. */
  readonly relayHub: boolean;
  /** True for an effective voter. */
  readonly voter: boolean;
  /** Maps every other effective voter to the address or DNS name, without a port, at which this node reaches it. */
  readonly voterHosts: Readonly<Record<string, string>>;
  /** True for the one process that may lead (RINGRIFT_IS_COORDINATOR). */
  readonly coordinator: boolean;
  readonly authKey: AuthKeyClass;
  /** Holds the values of /etc/ringrift/node.conf, sorted by key. */
  readonly nodeConf: Readonly<Record<string, string>>;
  /** Holds the daemon's environment variables, sorted by name. It contains no secrets. */
  readonly environment: Readonly<Record<string, string>>;
  /** True if the host has a GPU and training is enabled. @default false */
  readonly trains?: boolean;
  /** Holds `selfplay_enabled` and `training_enabled`, if the host's entry sets them. */
  readonly jobSwitches?: { readonly selfplay?: boolean; readonly training?: boolean };
  /** nvidia-smi must find this many GPUs. If it is absent, the GPUs are not checked. */
  readonly gpus?: number;
  /** The host's HTTP proxy: `system`, `none` or `http://host:port`. @default `p2p:proxy` */
  readonly proxy?: string;
  /** Holds `p2p_key_generation`, which is raised to give the node a new key. @default 1 */
  readonly keyGeneration?: number;
}

export type HostPlan = DeployHostPlan | IdleHostPlan;

export interface VoterPlan {
  /** Lists the voters that the inventory declares, sorted and without duplicates. */
  readonly declared: readonly string[];
  /** The voters that are deployed and routable, sorted. */
  readonly effective: readonly string[];
  readonly rejected: readonly { readonly node: string; readonly reason: string }[];
  /** The number of votes needed: floor(declared / 2) + 1. */
  readonly quorum: number;
  /** Is the number of effective voters minus the quorum. If it is negative, the quorum cannot be reached. */
  readonly margin: number;
}

/** Records that `fleet repair` has replaced the leader. The inventory does not reflect this change. */
export interface Failover {
  readonly from: string;
  readonly to: string;
  /** Is the time in ISO 8601. The inventory's `undo_failover` identifies a failover by this value. */
  readonly at: string;
}

export interface FleetPlan {
  /** Holds `p2p:fleetId`, the prefix of the fleet's tags and device names. @default none */
  readonly fleetId?: string;
  /** Every host of the file, sorted by name. */
  readonly hosts: ReadonlyMap<string, HostPlan>;
  readonly voters: VoterPlan;
  /**
   * Lists the hosts that relay for others, sorted. They are the reachable hosts with `relay_capable`, or else the
   * voters.
   */
  readonly relays: readonly string[];
  /** The node that leads; null when no deployed host has the role. */
  readonly coordinator: string | null;
  /** Set while a failover, and not the inventory, chooses `coordinator`. */
  readonly failover?: Failover;
  /** Lists the effective voters that serve the fleet's shared Cloudflare URL, sorted. */
  readonly entry: readonly string[];
  /** Paths are tried in this order. */
  readonly methods: readonly PathKind[];
}
