/** Puts a machine behind a masquerading router of its own, which forwards only its SSH port. */

import { enterLab } from "../fleet/enter";
import { type LabRecord } from "../fleet/labDirectory";
import { lanOf, NAT_GATEWAY, NAT_HOST, outgoingAddresses } from "../fleet/network";
import { runChecked } from "../fleet/run";
import { type Machine } from "./machine";

interface RunningLab {
  readonly record: Pick<LabRecord, "base">;
  readonly init: number;
}

/** The router is a network namespace without a process. This file keeps it alive, and ends with the lab's mounts. */
const namespaceOf = ({ address }: Machine): string => `/run/${lanOf(address)}`;

const rulesOf = ({ address }: Machine): string => `table ip router {
  chain prerouting { type nat hook prerouting priority dstnat; iifname wan ip daddr ${address} tcp dport 22 dnat to ${NAT_HOST}; }
  chain postrouting { type nat hook postrouting priority srcnat; oifname wan masquerade; }
  chain input { type filter hook input priority filter; policy drop; }
  chain forward { type filter hook forward priority filter; policy drop; iifname lan accept; ct status dnat accept; ct state established,related accept; }
}`;

async function inLab(lab: RunningLab, machine: Machine, script: string): Promise<void> {
  const input = `router() { nsenter --net=${namespaceOf(machine)} -- "$@"; }\n${script}`;
  const shell = ["sh", "-eus", "--", `${lab.record.base}/root`];
  await runChecked(`${machine.name}: router`, enterLab(lab.init, "inside", shell), { input });
}

/** Creates the router, and the bridge to which the machine connects. It uses the hosts' `nft`, which this machine may lack. */
export async function makeRouter(lab: RunningLab, machine: Machine): Promise<void> {
  const [bridge, namespace] = [lanOf(machine.address), namespaceOf(machine)];
  await inLab(
    lab,
    machine,
    `touch ${namespace}
unshare --net=${namespace} sh -c 'echo 1 > /proc/sys/net/ipv4/ip_forward'
ip -batch - << END
link add ${bridge} up type bridge forward_delay 0
link add ${bridge}-in up master ${bridge} type veth peer name lan netns ${namespace}
link add ${bridge}-out up master br0 type veth peer name wan netns ${namespace}
END
router chroot "$1" /usr/sbin/nft '${rulesOf(machine)}'
router ip -batch - << END
address add ${NAT_GATEWAY}/24 dev lan
address add ${outgoingAddresses(machine.address)[0]}/16 dev wan
address add ${machine.address}/32 dev wan
link set lan up
link set wan up
END`,
  );
}

/** Replaces the address from which the machine dials out. The kernel forgets the connections that used the old one. */
export function moveRouter(
  lab: RunningLab,
  machine: Machine,
  from: string,
  to: string,
): Promise<void> {
  const script = `router ip address delete ${from}/16 dev wan\nrouter ip address add ${to}/16 dev wan`;
  return inLab(lab, machine, script);
}
