/** Names the nodes that are in the mesh but get no work from the leader's queue. Pure. */

import { type Facts } from "../../host/facts";
import { hostList } from "../../shared/hostList";

const MAX_NAMES = 12;

/** Says which nodes get nothing from this host's queue, and how to change that. Returns null if there are none. */
export function refusalOf({
  node,
  refusedWork,
}: Pick<Facts, "node" | "refusedWork">): string | null {
  const [first] = refusedWork;
  if (first === undefined) return null;
  const entry = `${first}: { ssh_host: ADDRESS, p2p_enabled: false }`;
  return (
    `it leads, and its queue gives no work to ${hostList(refusedWork, MAX_NAMES)}: not in the inventory when this daemon started. ` +
    `Add whoever is still missing there (\`${entry}\` where somebody else deploys it), run up, and restart this daemon ` +
    `(\`fleet restart ${node}\`)`
  );
}
