/**
 * New code, packages or a new interpreter go to one host first, the canary. This chooses it, or says why all must wait.
 * Pure.
 * Example: w1 trains and w2 is idle, so w2 is chosen. If both train, the voters wait, and do not try the code themselves.
 * Rules: components/fleet/rollout/README.md#which-host-is-the-canary
 */

/** The canary is chosen in this order: the hosts whose loss does the least harm come first. */
const ROLES = ["worker", "voter", "leader"] as const;

export interface CanaryHost {
  readonly name: string;
  readonly role: (typeof ROLES)[number];
  /** True if the host would get code that is not proven, and can try it. */
  readonly isUnproven: boolean;
  /** Names a canary that has rejected this host's code. */
  readonly rejectedOn?: string;
  /** The release has failed here before. */
  readonly hasFailed: boolean;
  /** True if it has trouble with its checkout or its venv, so that a failure would say nothing about the release. */
  readonly isTroubled?: boolean;
  readonly isProbed: boolean;
  readonly isAlive: boolean;
  /** True if it trains or evaluates. */
  readonly isTraining: boolean;
  /**
   * True if the leader answers its claims and its settings stay, so that missing claims would be the new code's fault.
   * @default false
   */
  readonly hasBaseline?: boolean;
  /** True if it follows the planned leader, so that the soak can see it leave. @default false */
  readonly followsLeader?: boolean;
  /** True if it has claimed twice in a row without a job between. @default false */
  readonly hasRhythm?: boolean;
  /** True if a trial there would cost it a pending switch. @default false */
  readonly hasSwitch?: boolean;
  /** True if a move of the leader or a change of voters fixes the host's place in the run. */
  readonly hasFixedPlace: boolean;
  /** Says why the host cannot be restarted in this run. It is undefined if it can. */
  readonly obstacle?: { readonly cause: string; readonly why: string };
}

export type CanaryChoice =
  | { readonly kind: "host"; readonly name: string }
  /** No host needs a canary, or the first of the ordered hosts soaks in its turn. */
  | { readonly kind: "none" }
  /** Hosts with unproven code have to wait; `deferred` if only training is in the way. */
  | { readonly kind: "wait"; readonly cause: "held" | "deferred"; readonly why: string };

/**
 * Chooses the canary, or says why hosts with new code have to wait.
 * @param hasOtherWorkers true if other stacks of the fleet have workers
 */
export function chooseCanary(hosts: readonly CanaryHost[], hasOtherWorkers = false): CanaryChoice {
  const unproven = hosts.filter(({ isUnproven }) => isUnproven);
  if (unproven.every(({ obstacle }) => obstacle !== undefined)) return { kind: "none" };
  const failed = unproven.find(({ rejectedOn }) => rejectedOn)?.rejectedOn;
  const workers = hosts.filter(({ role }) => role === "worker");
  if (failed && hasOtherWorkers && workers.length === 0)
    return held(
      `the release failed on ${failed}, and has to be tried on a worker: give this stack one in p2p:shard.stacks`,
    );
  // An unreachable worker may lack the code. If no worker answers, the voters wait for one, rather than try it
  // themselves.
  const unknown = workers.some(({ isProbed }) => isProbed) ? [] : workers;
  // With p2p:limit the operator chooses the canary, but not for a release that has failed.
  const eligible = [...unproven, ...unknown].filter(
    ({ obstacle }) => failed !== undefined || obstacle?.cause !== "limited",
  );
  const role = ROLES.find((one) => eligible.some((host) => host.role === one));
  const peers = byPreference(eligible.filter((host) => host.role === role));
  const ready = peers.filter(({ obstacle }) => obstacle === undefined);
  const free = ready.find(({ hasFixedPlace }) => !hasFixedPlace);
  if (free) return { kind: "host", name: free.name };
  return ready.length > 0 ? { kind: "none" } : waitFor(peers);
}

/**
 * Sorts hosts by how well they can try a release. Those without training or trouble come first, then one that a failed
 * release has left down, where another failure costs nothing, and then those that can show the most.
 * One host's failure may be its own, so the next run takes another. After two, further hosts are spared.
 */
export function byPreference(hosts: readonly CanaryHost[]): CanaryHost[] {
  const hasFailedTwice = hosts.filter(({ hasFailed }) => hasFailed).length > 1;
  // Each drawback is one digit, the worst first, so the text with the fewest early ones sorts first.
  const drawbacks = (host: CanaryHost) =>
    [
      host.isTraining,
      host.isTroubled,
      host.isAlive || !host.hasFailed,
      !host.hasBaseline,
      !host.followsLeader,
      host.hasSwitch,
      !host.isAlive,
      host.hasFailed !== hasFailedTwice,
      !host.hasRhythm,
    ]
      .map((applies) => (applies ? "1" : "0"))
      .join("");
  return hosts.toSorted((a, b) => (drawbacks(a) + a.name < drawbacks(b) + b.name ? -1 : 1));
}

function waitFor(peers: readonly CanaryHost[]): CanaryChoice {
  const training = peers.find(({ obstacle }) => obstacle?.cause === "deferred");
  if (training) {
    const why = `the new release has to be tried on a ${training.role} first, but ${training.name} is busy`;
    return { kind: "wait", cause: "deferred", why };
  }
  const [first] = peers;
  if (!first?.obstacle) return { kind: "none" };
  const { name, role, isProbed, obstacle } = first;
  const advice = isProbed
    ? ""
    : "; --limit or P2P_LIMIT can name only voters, and then one of those tries it";
  const why = obstacle.why.replace(/^held: /, "");
  return held(`the new release has to be tried on a ${role} first (${name}: ${why})${advice}`);
}

const held = (why: string): CanaryChoice => ({ kind: "wait", cause: "held", why });
