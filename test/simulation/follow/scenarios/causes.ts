/** Has scenarios whose symptoms look like those of another cause: a bad certificate, a foreign host, a mistyped entry. */

import { IDENTITY_FILE } from "../../../../components/features/identity/part";
import { type Facts } from "../../../../components/host/facts";
import { type IdentityFact } from "../../../../components/host/facts/identity";
import { type SimulatedScenario, type SimulatedWorld } from "../world";
import { missing } from "./network";
import { ALL, healed } from "./parts";

/** Damages the host's certificate. Until a run has written it again, no path leads to the host or from it. */
function badCertificate(name: string, leader: string, report: Partial<IdentityFact>) {
  return (world: SimulatedWorld): void => {
    const host = world.fleet.hosts.host(name);
    const good = host.text(IDENTITY_FILE);
    host.secrets = host.secrets.map((one) =>
      one.path === IDENTITY_FILE ? { ...one, content: "", digest: "other" } : one,
    );
    const isOver = () => host.text(IDENTITY_FILE) === good;
    const alone = ({ paths }: Facts): Partial<Facts> => {
      const down = { active: null, up: [], down: { direct: "bad certificate" }, daemon: null };
      const peers = Object.keys(paths?.watched ?? {});
      const identity = paths?.identity && { ...paths.identity, ...report };
      const watched = Object.fromEntries(peers.map((peer) => [peer, down]));
      return { paths: paths && { ...paths, identity, watched, cutOff: peers } };
    };
    world.suffer({ on: [name], facts: alone, isOver });
    const lost = name === leader ? ALL.filter((one) => one !== leader) : [name];
    world.suffer({ on: lost, facts: missing(leader), isOver });
  };
}

const EMPTY = { ready: false, problem: "cannot encrypt: no certificate in the file" };
const FORMER = { ready: true, serial: 0 };

const CERTIFICATES = (
  [
    ["a worker's certificate is empty", "w1", "w1", EMPTY],
    ["a worker's certificate is from a former secret", "w1", "w1", FORMER],
    ["the leader's certificate is empty", "h2", "w1", EMPTY],
    ["the leader's certificate is from a former secret", "h2", "h2", FORMER],
  ] as const
).map(([title, faulty, host, report]): SimulatedScenario => ({
  title,
  host,
  leader: "h2",
  arrange: badCertificate(faulty, "h2", report),
  first: new RegExp(`Give ${faulty} a valid certificate.* up .*--limit ${faulty}`),
  untrue: /Restore (a path|the network)/i,
}));

const foreign = (typed: string): SimulatedScenario => ({
  title: `fleet ${typed} meets a host of another stack`,
  ...(typed === "status" && { host: "w1" }),
  arrange(world) {
    const facts = ({ health }: Facts) => ({
      stack: "live",
      fleetId: "blue",
      health: health && { ...health, nodeId: "gpu-7" },
    });
    world.suffer({ on: ["w1"], facts });
    return typed;
  },
  cause: /belongs to the stack live/,
  byHand: healed(/Remove w1 from this inventory/),
  untrue: /hangs|unreachable|claim.hosts/i,
});

const mistyped = (host: string): SimulatedScenario => ({
  title: `the entry of ${host} has a typing error`,
  leader: "h2",
  arrange: ({ fleet }) => void fleet.edit(host, { ssh_port: "22x" }),
  cause: /ssh_port: .*"22x"/,
  byHand: {
    asked: /Correct the entry/,
    remedy: ({ fleet }) => fleet.edit(host, { ssh_port: undefined }),
  },
});

export const OF_CAUSES: readonly SimulatedScenario[] = [
  ...CERTIFICATES,
  ...["status", "restart w1"].map(foreign),
  ...["w1", "h2"].map(mistyped),
];
