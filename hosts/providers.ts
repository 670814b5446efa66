/** All providers, and the properties of their machines. */

export interface Provider {
  /** Display name. */
  readonly title: string;
  /** Matches the names of its hosts. */
  readonly names: RegExp;
  /** The host's key that holds the instance id; null: there is none. */
  readonly idKey: string | null;
  /** Properties of its containers; null: it rents out machines with systemd. */
  readonly container: ContainerKind | null;
  /** Set if a stopped machine costs as much as a running one. */
  readonly billsStopped?: true;
}

export interface ContainerKind {
  /** What starts and restarts the daemon. */
  readonly supervisor: "supervisord" | "own";
  /** Script that the provider runs at the container's start; we may create it. */
  readonly startScript: string;
  /** Whether SSH goes through a gateway of the provider, which forwards no other port to the container. */
  readonly sshGateway: boolean;
  /** Mount points of a persistent volume. */
  readonly volumes: readonly string[];
}

/** The usual mount point of a container's volume. */
export const VOLUME = "/workspace";

const machines = <const Key extends `${string}_id` | null>(
  name: string,
  title: string,
  idKey: Key,
) => ({ title, names: new RegExp(`^${name}(-|$)`), idKey, container: null });

/** All providers, in the order in which their name patterns are tried. */
export const PROVIDERS = {
  vast: {
    ...machines("vast", "Vast.ai", "vast_instance_id"),
    container: {
      supervisor: "supervisord",
      startScript: "/root/onstart.sh",
      sshGateway: true,
      volumes: [VOLUME],
    },
  },
  runpod: {
    ...machines("runpod", "RunPod", "runpod_id"),
    container: {
      supervisor: "own",
      startScript: "/post_start.sh",
      sshGateway: true,
      // RunPod's serverless containers use the second one.
      volumes: [VOLUME, "/runpod-volume"],
    },
  },
  nebius: machines("nebius", "Nebius", "nebius_id"),
  vultr: { ...machines("vultr", "Vultr", "vultr_id"), billsStopped: true },
  hetzner: { ...machines("hetzner", "Hetzner", "hetzner_id"), billsStopped: true },
  lambda: machines("lambda", "Lambda", null),
  aws: machines("aws", "AWS", "aws_instance_id"),
} as const satisfies Record<string, Provider>;

export type ProviderName = keyof typeof PROVIDERS;
/** Keys of a host that hold an instance id. */
export type InstanceIdKey = NonNullable<(typeof PROVIDERS)[ProviderName]["idKey"]>;

export const INSTANCE_ID_KEYS: readonly InstanceIdKey[] = Object.values(PROVIDERS).flatMap(
  ({ idKey }) => idKey ?? [],
);

/** The host's key that holds its region or project. */
export const SCOPE_KEY = "provider_scope";

/** Returns a provider's properties; undefined for your own machines and unknown providers. */
export function findProvider(name: string): Provider | undefined {
  return Object.hasOwn(PROVIDERS, name) ? PROVIDERS[name as ProviderName] : undefined;
}
