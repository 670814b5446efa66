/** Old daemons on simulated hosts. Each answers until a release of ours runs there; test/e2e/takeover.test.ts has real ones. */

import { type Facts } from "../../components/host/facts";
import { TRAINING } from "../../lab/simulation/host";
import { type SimulatedStack } from "./stack";

export interface OldDaemon {
  readonly id?: string;
  readonly isUnhealthy?: boolean;
  readonly hasToken?: boolean;
  readonly more?: Partial<Facts>;
}

export const NO_OBSTACLE = {
  user: "root",
  folder: "/srv/r/ai-service",
  closed: null,
  readOnly: null,
  foreign: null,
  leftBehind: null,
};

/** Gives every host an old daemon. The test may change the returned entries. */
export function withOldDaemons(stack: SimulatedStack): Record<string, OldDaemon> {
  const old: Record<string, OldDaemon> = {};
  const { hosts } = stack;
  const isOld = (name: string) =>
    stack.entries[name]?.ssh_host === "localhost" ||
    (stack.entries[name]?.p2p_managed ?? true) !== true ||
    !hosts.host(name).active;
  const idOf = (name: string) => (isOld(name) ? (old[name]?.id ?? name) : name);
  hosts.moreFacts = (name, facts): Partial<Facts> => {
    const hasForwarder = (one: string) =>
      !isOld(one) &&
      hosts.host(one).prepared?.services.some((service) => service.name === "forwarder");
    const peers = Object.keys(stack.entries).filter(
      (one) =>
        one !== name && hosts.faults.get(one) !== "off" && hasForwarder(one) === hasForwarder(name),
    );
    const mesh = {
      alive: peers.map(idOf),
      heard: Object.fromEntries(peers.map((one) => [idOf(one), 1])),
    };
    if (!isOld(name)) return { status: facts.status && { ...facts.status, ...mesh } };
    const { isUnhealthy, hasToken, more } = old[name] ?? {};
    const role = name === stack.leader ? "leader" : "follower";
    const view = { nodeId: idOf(name), role, leaderId: idOf(stack.leader), error: null };
    return {
      port: [{ pid: 7, ours: false, name: "old.service" }],
      oldDaemon: {
        manager: "old.service",
        user: "root",
        folder: NO_OBSTACLE.folder,
        told: {},
        hasToken,
      },
      competitors: [{ kind: "unit", id: "old.service", detail: "active, enabled" }],
      succession: NO_OBSTACLE,
      files: {
        "/etc/ringrift/node.conf": {
          kind: "file",
          digest: "0",
          mode: "0644",
          owner: "root",
          text: "",
        },
      },
      health: { ...view, status: 200, healthy: !isUnhealthy, activePeers: 2, uptimeSeconds: 9999 },
      status: { ...view, ...mesh, version: null, alivePeers: 2, voters: ["gone"], votersAlive: 1 },
      runningJobs: hosts.faults.get(name) === "training" ? [TRAINING] : [],
      ...more,
    };
  };
  return old;
}
