/**
 * What a host is sent: the JSON on the commands' stdin. Desired state only; `prepare` and `activate`
 * carry no secret, because their difference is read by a person in preview.
 */

import { type ProxyRequest, type ProxySpec } from "./proxy";

/** The text itself, or staged with the agent where many hosts share a long text (the inventory). */
export type FileContent = { readonly text: string } | { readonly staged: true };

export type ManagedFile = FileContent & {
  /** Absolute path. */
  readonly path: string;
  /** sha256 of the content, hex. */
  readonly digest: string;
  /** Four octal digits, such as `0644`. */
  readonly mode: string;
  /** Login name of the owner; `root` unless the daemon has to own the file. */
  readonly owner: string;
  /** Keep a file at this path that is not ours or was edited. Only for staged contents. @default false */
  readonly yields?: true;
};

/** Where Python packages come from. */
export type PackageIndex =
  | { readonly kind: "default" }
  | { readonly kind: "index"; readonly url: string }
  | { readonly kind: "wheelhouse"; readonly path: string };

/** `p2p:requirements`: a file below the ai-service folder or the repository's root, or the lines of one. */
export type Requirements = { readonly file: string } | { readonly list: readonly string[] };

export interface PythonSpec {
  /** The plan's interpreter: absolute path, or `python3` to be found on the host. */
  readonly interpreter: string;
  /** Module to import → requirement to install when the import fails. The daemon cannot run without them. `>=` gives a minimum version. */
  readonly required: Readonly<Record<string, string>>;
  /** The same for optional packages; a failure is only reported. */
  readonly wanted: Readonly<Record<string, string>>;
  readonly index: PackageIndex;
  /** Login name the daemon runs as: packages in that user's home count too. */
  readonly user: string;
  /** The team's own packages. @default none */
  readonly requirements?: Requirements;
  /** The inventory says that it is a container; so is every host without systemd. @default false */
  readonly container?: boolean;
  /** Report it if there is no torch. @default false */
  readonly trains?: boolean;
}

export interface SourceSpec {
  readonly repository: string;
  /** Full commit id. */
  readonly commit: string;
  /** Root of the checkout on the host. */
  readonly path: string;
  readonly owner: string;
}

/** Source of one build of a tool. */
export interface ToolSource {
  /** At the vendor, or below `p2p:mirror`. */
  readonly url: string;
  /** sha256 of what the URL gives, hex. */
  readonly sha256: string;
  /** Path of the binary inside a .tgz; null: what the URL gives is the binary. */
  readonly member: string | null;
}

/**
 * Debian packages from which a tool is unpacked: they are not installed, so no service of theirs starts. `url` is `apt:` with
 * the first one, `sha256` that of their names and versions, because apt checks what they contain.
 */
export interface PackagesSource extends ToolSource {
  /** `NAME=VERSION`, as apt-get takes it; what they need comes along where the host lacks it. */
  readonly packages: readonly string[];
  /** Like `aptMirror` below. */
  readonly mirror: string | null;
  /** Path of the binary in them; all of them are below `root` beside the tool. */
  readonly member: string;
}

/** A pinned binary: `tools/<name>-<version>/<name>` below the base directory, linked from `bin/<name>`. */
export interface Tool {
  readonly name: string;
  readonly version: string;
  /** By machine type (`uname -m`), without types whose checksum is not configured. */
  readonly sources: { readonly x86_64?: ToolSource; readonly aarch64?: ToolSource };
  /** In place of `sources`: a pure Python wheel from the host's package index, for any machine type. */
  readonly wheel?: { readonly requirement: string; readonly sha256: string };
}

/** Readiness check: the URL answers 200, or the program exits with 0. */
export type Readiness = { readonly url: string } | { readonly argv: readonly string[] };

/** A support service, started before the daemon; its unit or program is `ringrift-p2p-<name>`. */
export interface SupportService {
  /** Lower case letters, digits and hyphens, such as `tailscaled`; not `node`, which is the daemon's. */
  readonly name: string;
  /** The first element is an absolute path. */
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Login name. */
  readonly user: string;
  /** Names of the tools that it runs: a new version of one restarts it. */
  readonly tools: readonly string[];
  /** Paths of managed files that it reads at its start: a change of one restarts it. */
  readonly files: readonly string[];
  /**
   * Keyed digests of secret files that it reads at its start, by path. It is not started while one of them
   * is missing or older; the secrets phase starts it then.
   */
  readonly secrets: Readonly<Record<string, string>>;
  /** null: ready as soon as it runs. */
  readonly ready: Readiness | null;
  /** Seconds in which it must be ready after a start. */
  readonly readySeconds: number;
  /** True where its restart may cut the controller off: a dead-man timer guards it. */
  readonly cutsOff: boolean;
  /** Seconds from a crash to the next start, with systemd; other supervisors restart at once. @default 5 */
  readonly restartSeconds?: number;
}

/** A support service as it is installed on a host. */
export interface RenderedService extends Omit<SupportService, "restartSeconds"> {
  /** Of everything that needs a restart when it changes. */
  readonly digest: string;
  /** Text of the unit or program. */
  readonly service: string;
}

/** An entry of `p2p:services` on one host. */
export interface TeamService {
  readonly name: string;
  readonly program: TeamProgram;
  /** In systemd's notation; null: no limit. */
  readonly memory: string | null;
  /** It counts as started when it has run for this long. */
  readonly startSeconds: number;
}

/** What the runner starts, in the daemon's folder. */
export interface TeamProgram {
  readonly argv: readonly string[];
  /** Added to the daemon's. */
  readonly environment: Readonly<Record<string, string>>;
  /** Only for a service of the leader: the arguments of `leader_start.successor`; empty without a forwarder. */
  readonly leader?: readonly string[];
  /** Variables that the runner sets only if the checkout lacks this fault. All other variables override them. */
  readonly unlessFault?: {
    readonly id: string;
    readonly file: string;
    readonly sign: string;
    readonly environment: Readonly<Record<string, string>>;
  };
}

/** A team's service as it is installed: a support service that runs the runner. */
export interface ReleasedService extends RenderedService {
  readonly program: TeamProgram;
}

/** What one feature adds to a host. */
export interface HostPart {
  readonly tools: readonly Tool[];
  /** Plain files, written by `prepare`. */
  readonly files: readonly ManagedFile[];
  /** Started in this order, before the daemon. */
  readonly services: readonly SupportService[];
  /** Files of mode 0600, written by the secrets phase. */
  readonly secrets: readonly SecretFile[];
  /** Module → requirement, for the daemon's venv; a failure is only reported. */
  readonly pythonWanted: Readonly<Record<string, string>>;
  /** Added to the daemon's environment; a change restarts the daemon. */
  readonly environment: Readonly<Record<string, string>>;
  /** Folders that come first on the daemon's `PATH`. */
  readonly path?: readonly string[];
  /** A command that is started with the daemon's command line as its further arguments, and execs it. */
  readonly starter?: readonly string[];
  /** What other nodes may read on this host. */
  readonly transfers?: TransfersSpec;
  /** Ports that the host's firewall opens to some addresses only. */
  readonly reserved?: readonly ReservedPort[];
  /** For the daemon with its jobs; a change restarts it where systemd runs it. */
  readonly limits?: Limits;
  /** Part of the release, but a change of them restarts no daemon. */
  readonly teamServices?: readonly TeamService[];
  /** Ports that the host's firewall covers like the daemon's. */
  readonly ports?: readonly number[];
}

/** null: no limit of ours. */
export interface Limits {
  /** In systemd's notation: `48G`, `90%`. */
  readonly memory: string | null;
  readonly processes: number | null;
}

/** Read-only access for other nodes' rsync calls, through the path forwarder. */
export interface TransfersSpec {
  /** Absolute paths. */
  readonly folders: readonly string[];
  /** What `~` stands for. */
  readonly home: string;
  /** The folder into which the daemon fetches training data; it does not make it. */
  readonly inbox: string;
}

/** A TCP port that is open to these addresses and ranges, and on the firewall's allowed interfaces. */
export interface ReservedPort {
  readonly port: number;
  readonly ipv4: readonly string[];
  readonly ipv6: readonly string[];
}

/** Who may reach the daemon's ports; all other packets are dropped. The host translates it for nftables or iptables. */
export interface FirewallSpec {
  /** TCP ports that are closed to all others, sorted. */
  readonly ports: readonly number[];
  /** Interfaces on which they stay open, the loopback first. */
  readonly interfaces: readonly string[];
  /** Addresses and ranges that may reach them, by family, sorted. */
  readonly ipv4: readonly string[];
  readonly ipv6: readonly string[];
  /** The daemon's folder: connections to peers that are hard-coded in its sources and not in the inventory are blocked. */
  readonly daemon?: string;
  readonly reserved?: readonly ReservedPort[];
}

/** Everything that does not restart the daemon. */
export interface PreparePresent {
  readonly state: "present";
  readonly node: string;
  readonly aiServicePath: string;
  readonly python: PythonSpec;
  /**
   * Where apt looks instead of the host's own sources: a mirror's address (`https://…/debian`), or a whole
   * line (`deb [signed-by=…] https://… ./`); null keeps the host's own.
   */
  readonly aptMirror: string | null;
  readonly files: readonly ManagedFile[];
  /** Fetched here, and checked out by `activate`; null leaves the checkout alone. */
  readonly source: SourceSpec | null;
  readonly tools: readonly Tool[];
  /** Supervisor of the support services and the daemon. */
  readonly manager: ServiceManager;
  /** Script that this provider's containers run at their start; made where our supervisord needs it. */
  readonly startScript: string | null;
  /** In the order of their start; other support services are removed. */
  readonly services: readonly RenderedService[];
  /** null: no rule of ours. */
  readonly firewall: FirewallSpec | null;
  /** @default none */
  readonly transfers?: TransfersSpec;
  /** @default the host's own system-wide one, if it has one */
  readonly proxy?: ProxySpec;
  /** The host has secret files, and none is wanted any more. @default false */
  readonly dropsSecrets?: boolean;
}

/** Removes everything of ours. `prepare` does nothing then; `activate` removes it. */
export interface Absent {
  readonly state: "absent";
  readonly node: string;
}

export type PrepareSpec = PreparePresent | Absent;

export type ServiceManager = "systemd" | "supervisord" | "launchd" | "own";

/** The daemon's process, which `current/run` execs. */
export interface Launch {
  readonly argv: readonly string[];
  readonly workingDirectory: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** Content of a release: same content, same digest, no restart. */
export interface Release {
  readonly manager: ServiceManager;
  readonly user: string;
  /** Script that this provider's containers run at their start; made where our supervisord needs it. */
  readonly startScript: string | null;
  readonly launch: Launch;
  /** Text of the unit, program or job. */
  readonly service: string;
  /** Files that are installed with the release, and rolled back with it. */
  readonly files: readonly ManagedFile[];
  /** Keyed digests of secret files that the daemon reads at its start: a new one means a restart. */
  readonly secrets: Readonly<Record<string, string>>;
  /** Absent where there are none, so that such a release keeps its digest. */
  readonly services?: readonly ReleasedService[];
}

export interface ActivatePresent {
  readonly state: "present";
  readonly node: string;
  /** `releaseDigest(release)`. */
  readonly digest: string;
  readonly release: Release;
  readonly health: {
    /** Address and port of the daemon, as seen from the host itself. */
    readonly address: string;
    readonly port: number;
    /** Seconds in which the service must be healthy, else the release is rolled back. */
    readonly deadlineSeconds: number;
  };
  /** Disable the known old managers (recorded, so that leaving restores them). */
  readonly takeover: boolean;
  /** Restart the daemon even if it is in order. @default false */
  readonly restart?: boolean;
  /** Seconds for which new code, packages or a new interpreter have to stay healthy. @default 0 */
  readonly soakSeconds?: number;
  /** Seconds for which a restart waits for training, before the host is deferred. @default 0 */
  readonly drainSeconds?: number;
  /** Restart although training runs. @default false */
  readonly endJobs?: boolean;
  /** Who started the run, for the host's record of releases. @default unknown */
  readonly operator?: string;
  /** The start of the run on the controller's clock, by which `fleet rollback` finds the newest release. @default unknown */
  readonly runStart?: string;
}

/** Input of the phases `rollback` and `restart`. */
export type RestartRequest = Pick<
  ActivatePresent,
  "node" | "health" | "operator" | "drainSeconds" | "endJobs"
>;

export type ActivateSpec = ActivatePresent | Absent;

export interface SecretFile {
  readonly path: string;
  readonly content: string;
  /** Keyed digest of the content, made by the controller. The host reports nothing else about it. */
  readonly digest: string;
  readonly owner: string;
}

/** The whole object is secret. */
export interface SecretsSpec {
  readonly node: string;
  readonly files: readonly SecretFile[];
}

/** The facts that a probe asks for; made from the specs by `factsRequest`. */
export interface FactsRequest {
  readonly node: string;
  /** Digest of the controller's agent. */
  readonly agent: string;
  readonly aiServicePath: string | null;
  readonly interpreter: string;
  readonly imports: readonly string[];
  /** What the venv is compared with. @default no comparison */
  readonly python?: PythonSpec;
  /** Look for torch. @default false */
  readonly trains?: boolean;
  readonly user: string;
  readonly files: readonly {
    readonly path: string;
    readonly digest: string;
    /** Its content is not in the spec, so the host has to find the edits. */
    readonly staged: boolean;
  }[];
  /** Digest of the unit, program or job; found under the key `service` in `Facts.files`. */
  readonly service: string | null;
  readonly secrets: readonly string[];
  readonly manager: ServiceManager | null;
  readonly startScript: string | null;
  readonly release: string | null;
  readonly address: string;
  readonly port: number;
  readonly source: string | null;
  /** Where the host has another commit, report what stands in the way of this one. @default no report */
  readonly commit?: string;
  /** Report which of these faults the checkout has. The probe adds them to every request. */
  readonly faults?: readonly Readonly<Record<"id" | "file" | "sign", string>>[];
  /** Ask nvidia-smi, which has to find this many GPUs. @default no check */
  readonly gpus?: number;
  /** Report the daemon's work; the values are the plan's. @default no report */
  readonly work?: {
    readonly gpus?: number;
    readonly switches?: { readonly selfplay?: boolean; readonly training?: boolean };
    /** Self-managed leaders whose queue this host reads. */
    readonly queueOf?: readonly string[];
  };
  /** @default the host's own system-wide one, if it has one */
  readonly proxy?: ProxyRequest;
  /** Ping the paths, and report only `checks` and `paths`. With `run`, earlier requests do not count. */
  readonly check?: { readonly run?: string };
  /** Ask tailscaled. @default false */
  readonly tailnet?: boolean;
  readonly transfers?: TransfersSpec;
  readonly firewall: FirewallSpec | null;
  readonly tools: readonly string[];
  readonly services: readonly Pick<RenderedService, "name" | "service" | "ready">[];
}
