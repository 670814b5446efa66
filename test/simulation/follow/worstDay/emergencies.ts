/** Has the rows of the table: what goes wrong, what the manual says to do, and how the hosts show that it is over. */

import { IDENTITY_FILE, ROOTS } from "../../../../components/features/identity/part";
import { NODES } from "../../../../components/host/forwarderNames";
import { type SimulatedHost } from "../../../../lab/simulation/host";
import { type SimulatedWorld } from "../world";

export const OLD_TOKEN = "the-token-that-leaks";
const NEW_TOKEN = "the-token-after-the-leak";

export interface Cure {
  /** The manual's commands. Its edits have been made. */
  readonly commands: readonly string[];
  /** Says whether a host's forwarder has what ends the emergency. That takes no restart, so nothing may delay it. */
  readonly isSafe?: (host: SimulatedHost) => boolean;
  /** Says whether a host's daemon has it. The quorum or a training may delay that, if a screen says so. */
  readonly isRestarted?: (host: SimulatedHost) => boolean;
}

export interface Emergency {
  readonly title: string;
  /** The host that takes the place of the lost one. */
  readonly successor: string;
  readonly isLeaderless?: true;
  readonly strike: (world: SimulatedWorld) => Cure | Promise<Cure>;
}

const without =
  (thief: string) =>
  (host: SimulatedHost): boolean =>
    !(thief in (JSON.parse(host.text(NODES) ?? "") as { nodes: object }).nodes);

function retire({ fleet }: SimulatedWorld, name: string): void {
  fleet.edit(name, { status: "retired" });
  fleet.retired.add(name);
}

/** Lets w3 vote in place of h3, and returns the test for a voter that has the new list. */
function replaceVoter({ fleet }: SimulatedWorld): (host: SimulatedHost) => boolean {
  fleet.voters = ["h1", "h2", "w3"];
  return (host) =>
    !fleet.voters.includes(host.name) || host.setting("RINGRIFT_P2P_VOTERS").includes("w3");
}

/** Sets a new secret, and returns the test for a host that trusts no old root, and has a new certificate. */
function replaceIdentity(world: SimulatedWorld): (host: SimulatedHost) => boolean {
  const hosts = world.fleet.hosts.all();
  const oldRoot = hosts[0]?.text(ROOTS) ?? "";
  const oldKeys = hosts.map((host) => host.text(IDENTITY_FILE));
  world.configure({ identitySecret: "n".repeat(64) });
  return (host) =>
    host.text(ROOTS)?.includes(oldRoot) === false && !oldKeys.includes(host.text(IDENTITY_FILE));
}

/**
 * Begins a move to h3, and kills its run just before h3 starts. A Linux leader has stopped by then, and a Mac still
 * leads. A killed run stores no outputs.
 */
async function killMove({ fleet }: SimulatedWorld): Promise<void> {
  const { hosts, outputs } = fleet;
  const runPhase = hosts.runPhase.bind(hosts);
  const killed: string[] = [];
  hosts.runPhase = (connection, phase, stdin) => {
    const isOfSuccessor = connection.host === fleet.entries["h3"]?.["ssh_host"];
    if (killed.length === 0 && !(isOfSuccessor && phase === "activate"))
      return runPhase(connection, phase, stdin);
    killed.push(phase);
    return Promise.resolve({ kind: "lost", why: "the run was killed" });
  };
  fleet.leader = "h3";
  await fleet.deploy({ isUnnamed: true });
  [fleet.outputs, hosts.runPhase] = [outputs, runPhase];
  if (killed.length === 0) throw new Error("- the move is held");
}

export const EMERGENCIES: readonly Emergency[] = [
  {
    title: "the leader is dead",
    successor: "h3",
    isLeaderless: true,
    strike({ fleet }) {
      fleet.hosts.faults.set(fleet.leader, "off");
      return { commands: ["leader h3 --write", "up"] };
    },
  },
  {
    title: "a move was killed",
    successor: "h3",
    isLeaderless: true,
    strike: (world) => killMove(world).then(() => ({ commands: ["status"] })),
  },
  {
    title: "a voter is dead",
    successor: "w3",
    strike(world) {
      world.fleet.retire("h3");
      return { commands: ["up"], isRestarted: replaceVoter(world) };
    },
  },
  {
    title: "a worker is stolen",
    successor: "h3",
    strike(world) {
      retire(world, "w1");
      return { commands: ["up"], isSafe: without("w1") };
    },
  },
  {
    title: "a voter is stolen",
    successor: "w3",
    strike(world) {
      retire(world, "h3");
      const hasNewIdentity = replaceIdentity(world);
      return {
        commands: ["up"],
        isSafe: (host) => without("h3")(host) && hasNewIdentity(host),
        isRestarted: replaceVoter(world),
      };
    },
  },
  {
    title: "the token has leaked",
    successor: "h3",
    strike(world) {
      world.configure({ clusterToken: NEW_TOKEN });
      const isRestarted = (host: SimulatedHost) =>
        host.text(host.setting("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"))?.trim() === NEW_TOKEN;
      return { commands: ["up"], isRestarted };
    },
  },
  {
    title: "the identity's secret has leaked",
    successor: "h3",
    strike: (world) => ({ commands: ["up"], isSafe: replaceIdentity(world) }),
  },
];
