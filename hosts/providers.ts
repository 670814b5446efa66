/** Lists the supported cloud providers, and describes their machines. */

export interface Provider {
  /** Messages show the provider under this name. */
  readonly title: string;
  /** Matches the names of its hosts. */
  readonly names: RegExp;
  /** Names the inventory key that holds a host's instance ID. It is null if the provider has no such key. */
  readonly idKey: string | null;
  /** Describes the provider's containers. It is null if the provider rents out whole machines with systemd. */
  readonly container: ContainerKind | null;
  /** Set if a stopped machine costs as much as a running one. */
  readonly billsStopped?: true;
}

export interface ContainerKind {
  /** Names what starts and restarts the daemon. `own` is a supervisord that we install. */
  readonly supervisor: "supervisord" | "own";
  /** The provider runs this script when the container starts. We may have to create it. */
  readonly startScript: string;
  /** Whether SSH goes through a gateway of the provider, which forwards no other port to the container. */
  readonly sshGateway: boolean;
  /** A persistent volume may be mounted at these paths. */
  readonly volumes: readonly string[];
}

/** The usual mount point of a container's volume. */
export const VOLUME = "/workspace";

/** Describes a provider of whole machines, whose hosts are called `<name>` or `<name>-…`. */
const defineProvider = <const Key extends `${string}_id` | null>(
  name: string,
  title: string,
  idKey: Key,
) => ({ title, names: new RegExp(`^${name}(-|$)`), idKey, container: null });

/** All providers, in the order in which their name patterns are tried. */
export const PROVIDERS = {
  vast: {
    ...defineProvider("vast", "Vast.ai", "vast_instance_id"),
    container: {
      supervisor: "supervisord",
      startScript: "/root/onstart.sh",
      sshGateway: true,
      volumes: [VOLUME],
    },
  },
  runpod: {
    ...defineProvider("runpod", "RunPod", "runpod_id"),
    container: {
      supervisor: "own",
      startScript: "/post_start.sh",
      sshGateway: true,
      // RunPod's serverless containers use the second one.
      volumes: [VOLUME, "/runpod-volume"],
    },
  },
  nebius: defineProvider("nebius", "Nebius", "nebius_id"),
  vultr: { ...defineProvider("vultr", "Vultr", "vultr_id"), billsStopped: true },
  hetzner: { ...defineProvider("hetzner", "Hetzner", "hetzner_id"), billsStopped: true },
  lambda: defineProvider("lambda", "Lambda", null),
  aws: defineProvider("aws", "AWS", "aws_instance_id"),
} as const satisfies Record<string, Provider>;

export type ProviderName = keyof typeof PROVIDERS;
/** Keys of a host that hold an instance id. */
export type InstanceIdKey = NonNullable<(typeof PROVIDERS)[ProviderName]["idKey"]>;

export const INSTANCE_ID_KEYS: readonly InstanceIdKey[] = Object.values(PROVIDERS).flatMap(
  ({ idKey }) => idKey ?? [],
);

/** This inventory key holds a host's region or project. */
export const SCOPE_KEY = "provider_scope";

/** Returns a provider's properties; undefined for your own machines and unknown providers. */
export function findProvider(name: string): Provider | undefined {
  return Object.hasOwn(PROVIDERS, name) ? PROVIDERS[name as ProviderName] : undefined;
}
