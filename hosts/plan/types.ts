/** The plan: what will be done with every host, and why. It depends only on the file and the settings. */

export type Action = "deploy" | "skip" | "refused";

/**
 * What starts the daemon at boot and restarts it. `own` is a supervisord in our own venv plus the container's start
 * script.
 */
export type Supervisor = "systemd" | "supervisord" | "launchd" | "own";

/** How the tailnet reaches the host's processes: a TUN device, or tailscaled's userspace networking. */
export type Networking = "tun" | "userspace";

/** Where the daemon listens and, if on all addresses, whether our firewall rules protect its ports. */
export type Exposure = "loopback" | "all, firewalled" | "all, exposed";

export type PathKind = "tailscale" | "cloudflare" | "direct" | "relay" | "none";

/** How the controller logs in. `~` in `keyPath` is the operator's home. */
export interface Connection {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** Path of the private key on the controller; null means the ssh agent. */
  readonly keyPath: string | null;
  /** Pinned host key in authorized_keys form; null: the host is untrusted and not changed. */
  readonly hostKey: string | null;
  readonly jump: Jump | null;
}

export interface Jump {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly keyPath: string | null;
  readonly hostKey: string | null;
  /** Inventory name, when the jump host is one of the file's hosts. */
  readonly name: string | null;
}

/** Addresses for other nodes, by path; null if that path does not lead to this host. */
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

/**
 * The host's Python. Missing packages are installed in our own venv, which can also use this interpreter's packages.
 */
export interface Interpreter {
  /** Absolute path, or `python3` to be found on the host. */
  readonly path: string;
  readonly origin: "venv_activate" | "system";
}

export interface AuthKeyClass {
  /** Name of the key class, such as `vast-nodes`. */
  readonly class: string;
  /** Tags of the device, sorted. */
  readonly tags: readonly string[];
}

interface HostPlanBase {
  readonly name: string;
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
  /** How to log in to remove our files; null for hosts that are not leaving, and for self-managed ones. */
  readonly connection: Connection | null;
}

/** A host that will run the daemon. */
export interface DeployHostPlan extends HostPlanBase {
  readonly action: "deploy";
  /**
   * `p2p_managed: false`: a member like any other, but its team installs it from a folder. Nothing may log in to it. Its
   * connection stays, because it names the daemon's user, and the node's key is derived from the host key. @default false
   */
  readonly selfManaged?: true;
  /** `p2p_managed: installer`: a Mac to which runs send its folder. While its sudo needs a password, it is also self-managed. */
  readonly byInstaller?: true;
  readonly connection: Connection;
  readonly supervisor: Supervisor;
  readonly container: boolean;
  readonly networking: Networking;
  /** The first path that leads here, and why it was chosen. */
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
  /** TCP port by which other hosts reach this one: the daemon's, or the path forwarder's. */
  readonly networkPort: number;
  /** TCP port that leads there at its direct address: a port mapping's, or `networkPort`. */
  readonly directPort: number;
  /** True where connections between nodes go through the path forwarders. */
  readonly forwarded: boolean;
  /** Order in which paths to this host are tried; null: the fleet's. */
  readonly methods: readonly PathKind[] | null;
  /** Address the daemon binds. */
  readonly listen: string;
  /** Where the daemon can be reached. */
  readonly exposure: Exposure;
  /** Address the daemon tells others. */
  readonly advertise: string;
  readonly addresses: Addresses;
  /** Paths that this stack creates besides the host's addresses; empty without path forwarders. */
  readonly planned: readonly PlannedPath[];
  /**
   * True if the fleet's shared entry is the only known path to the others; the node then gets the list of nodes there.
   */
  readonly entryOnly: boolean;
  /** Node ids given as --peers: effective voters and relays, without itself, sorted. */
  readonly peers: readonly string[];
  /** `host:port` or URL of every peer, as seen from this node; same order as `peers`; then the entry if `entryOnly`. */
  readonly peerAddresses: readonly string[];
  /** Those of `peerAddresses` that are relays; empty outside relay mode. */
  readonly relayAddresses: readonly string[];
  /** Node ids tried first; never empty. */
  readonly seeds: readonly string[];
  /** True when heartbeats go through a relay. */
  readonly relay: boolean;
  readonly relayReason: string | null;
  /** Relays this node may use, preferred first. */
  readonly relays: readonly string[];
  /** Relays over which others reach this node (`p2p:relay`). */
  readonly mailboxes: readonly string[];
  /** Is set if the node has mailboxes only because the relay is open. Its daemon's settings ignore them. */
  readonly spareMailboxes?: true;
  /** Is set on a relay whose forwarder's port is opened to any address, once certificates are required. */
  readonly openRelay?: true;
  readonly relayHub: boolean;
  /** True for an effective voter. */
  readonly voter: boolean;
  /** Address or DNS name, without a port, at which this node reaches each other effective voter. */
  readonly voterHosts: Readonly<Record<string, string>>;
  /** True for the one process that may lead (RINGRIFT_IS_COORDINATOR). */
  readonly coordinator: boolean;
  readonly authKey: AuthKeyClass;
  /** Key and value of /etc/ringrift/node.conf, sorted by key. */
  readonly nodeConf: Readonly<Record<string, string>>;
  /** The daemon's environment, sorted by name. No secrets. */
  readonly environment: Readonly<Record<string, string>>;
  /** True if the host has a GPU and training is enabled. @default false */
  readonly trains?: boolean;
  /** `selfplay_enabled` and `training_enabled`, as far as the entry has them. */
  readonly jobSwitches?: { readonly selfplay?: boolean; readonly training?: boolean };
  /** Number of GPUs that nvidia-smi has to find. @default none: no check */
  readonly gpus?: number;
  /** The host's HTTP proxy: `system`, `none` or `http://host:port`. @default `p2p:proxy` */
  readonly proxy?: string;
  /** `p2p_key_generation`. @default 1 */
  readonly keyGeneration?: number;
}

export type HostPlan = DeployHostPlan | IdleHostPlan;

export interface VoterPlan {
  /** Unique declared node ids, sorted. */
  readonly declared: readonly string[];
  /** The voters that are deployed and routable, sorted. */
  readonly effective: readonly string[];
  readonly rejected: readonly { readonly node: string; readonly reason: string }[];
  /** The number of votes needed: floor(declared / 2) + 1. */
  readonly quorum: number;
  /** The number of effective voters minus the quorum; below zero no quorum can stand. */
  readonly margin: number;
}

/** A move of the leader that `fleet repair` has decided, and that the inventory does not know of. */
export interface Failover {
  readonly from: string;
  readonly to: string;
  /** The time in ISO 8601. The inventory's `undo_failover` names a failover by it. */
  readonly at: string;
}

export interface FleetPlan {
  /** `p2p:fleetId`, with which the fleet's tags and device names begin. @default none */
  readonly fleetId?: string;
  /** Every host of the file, sorted by name. */
  readonly hosts: ReadonlyMap<string, HostPlan>;
  readonly voters: VoterPlan;
  /** Deployed, reachable hosts that relay for those in relay mode, sorted: with `relay_capable`, else the voters. */
  readonly relays: readonly string[];
  /** The node that leads; null when no deployed host has the role. */
  readonly coordinator: string | null;
  /** Set while a failover, and not the inventory, chooses `coordinator`. */
  readonly failover?: Failover;
  /** Nodes that serve the fleet's shared entry (the effective voters), sorted. */
  readonly entry: readonly string[];
  /** Order in which paths are tried. */
  readonly methods: readonly PathKind[];
}
