/** Puts a distance between the controller and all hosts, and measures the round trip while a tool runs. */

import { spawn } from "node:child_process";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { projectRoot } from "../../../components/shared/projectRoot";
import { enterLab } from "../../../lab/fleet/enter";
import { type Lab } from "../../../lab/fleet/lab";
import { runChecked } from "../../../lab/fleet/run";

/** Without real-time priority, the relay and the measurement would wait for the busy cores. A network does not. */
const REAL_TIME = ["chrt", "--fifo", "50"];

/**
 * The controller gets an interface and an address of its own, and its frames reach the hosts' bridge through the lab's
 * relay of frames. Hosts still reach each other at once. Only an interface that has an address may answer ARP for it.
 */
const MAKE = `pid=$1; shift
ip link add far type veth peer name far-relay
ip link add near-relay type veth peer name near
for name in br0 far far-relay near-relay; do echo 1 > "/proc/sys/net/ipv4/conf/$name/arp_ignore"; done
ip link set near master br0
ip address add 10.77.0.2/32 dev far
for name in far far-relay near-relay near; do
  echo 1 > "/proc/sys/net/ipv6/conf/$name/disable_ipv6"
  ip link set "$name" up
done
setsid -f "$@" "$pid" > /dev/null 2>&1 < /dev/null
timeout 60 sh -c 'until [ -s "$0" ]; do sleep 0.02; done' "$pid"
ip route add 10.77.0.0/17 dev far src 10.77.0.2
`;

const UNDO = `kill "$(cat "$1")"
rm "$1"
ip link delete far
ip link delete near
`;

/** Runs `work` while every frame between the controller and a host takes half of `milliseconds`. */
export async function withLatency<T>(
  lab: Lab,
  milliseconds: number,
  work: () => Promise<T>,
): Promise<T> {
  if (milliseconds === 0) return work();
  const inLab = (script: string, ...args: string[]) =>
    runChecked("distance", enterLab(lab.init, "inside", ["sh", "-eu", "-s", "--", ...args]), {
      input: script,
    });
  const pid = lab.directory.file("distance.pid");
  const relay = join(projectRoot(), "lab", "hosts", "faults", "frame_relay.py");
  const command = ["/usr/bin/python3", relay, "far-relay", "near-relay", `${milliseconds / 2}`];
  await inLab(MAKE, pid, ...REAL_TIME, ...command);
  try {
    // Otherwise the first tool would also wait for ARP.
    const refused = lab.record.machines.map(({ address }) => `(: </dev/tcp/${address}/1) &`);
    await lab.exec(["timeout", "5", "bash", "-c", `${refused.join(" ")} wait`]);
    return await work();
  } finally {
    await inLab(UNDO, pid);
  }
}

/** Begins to measure the round trip to the hosts in turn. The returned function ends that, and gives the milliseconds. */
export function sampleRoundTrips(lab: Lab): () => Promise<number[]> {
  const script = join(projectRoot(), "test", "bench", "fleet", "round_trip.py");
  const addresses = lab.record.machines.map(({ address }) => address);
  const [command = "", ...args] = lab.argv([...REAL_TIME, "python3", script, ...addresses]);
  const child = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
  const output = text(child.stdout);
  return async () => {
    child.stdin.end();
    return JSON.parse(await output) as number[];
  };
}
