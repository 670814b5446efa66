/** Gives the outputs that earlier versions have stored the shape that this one writes. Pure. */

import { isGoneWord } from "../../../hosts/status";
import { hasFlag, type LeaderState } from "./leader";
import { type PlainOutputs } from "./outputs";

type Name = keyof PlainOutputs;
type Read = <One extends Name>(name: One) => PlainOutputs[One] | undefined;
type LastHost = PlainOutputs["hosts"][string];

const UPGRADES: { readonly [One in Name]?: (read: Read) => PlainOutputs[One] | undefined } = {
  leader: (read) => read("leader") ?? leaderIn(read("nodeConf") ?? {}),

  hosts(read) {
    const hosts = read("hosts");
    const entries = Object.entries(hosts ?? {}).map(([name, host]) => [name, withDeployed(host)]);
    return hosts && (Object.fromEntries(entries) as PlainOutputs["hosts"]);
  },

  // Versions before 0.9.0 recorded the generation only for guests, and kept it current only while they admitted any.
  tailnet(read) {
    const tailnet = read("tailnet");
    const guests = tailnet && tailnet.startGeneration === undefined ? read("guests") : undefined;
    return tailnet && guests?.client ? { ...tailnet, startGeneration: guests.generation } : tailnet;
  },
};

/**
 * Returns one output in today's shape.
 * @param read returns any output as it is stored
 */
export function upgradeState<One extends Name>(
  name: One,
  read: Read,
): PlainOutputs[One] | undefined {
  return (UPGRADES[name]?.(read) ?? read(name)) as PlainOutputs[One] | undefined;
}

/** Up to 0.2.0, only the hosts' node.conf said who leads. Such a leader cannot step down by itself. */
function leaderIn(nodeConf: PlainOutputs["nodeConf"]): LeaderState | undefined {
  const node = Object.keys(nodeConf).find((host) => hasFlag(nodeConf[host] ?? ""));
  return node === undefined
    ? undefined
    : { node, term: 1, stepsDown: false, pending: [], movedFrom: [] };
}

/** Early versions did not say whether an unhealthy host has our daemon. It counts if it was ever probed, and not left alone. */
function withDeployed(host: LastHost): LastHost {
  const { state, detail, machine, deployed } = host;
  if (deployed !== undefined || state === "healthy") return host;
  const wasLeftAlone =
    isGoneWord(detail.replace(/^status: /, "")) || state === "absent" || state === "blocked";
  return machine && !wasLeftAlone ? { ...host, deployed: true } : host;
}
