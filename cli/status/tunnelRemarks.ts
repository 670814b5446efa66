/** Says what `fleet status` has noticed about the use of Cloudflare's tunnels. Pure. */

import { hostList } from "../../components/shared/hostList";
import { type FleetStatus } from "../shared/health/fleetStatus";

/** @param shown how many names a remark lists */
export function tunnelRemarks({ hosts, leader, tunnels }: FleetStatus, shown: number): string[] {
  // One end of every copy is the leader, so the other end is named.
  const copying = hosts
    .flatMap(({ host, paths }) => (paths?.filesByTunnel ?? []).flatMap((source) => [host, source]))
    .filter((name) => name !== leader?.planned);
  const remarks = [
    {
      names: tunnels?.challenged ?? [],
      text: "Cloudflare answers with a challenge, which forwarders cannot pass (docs/troubleshoot/network.md#cloudflare)",
    },
    {
      names: [...new Set(copying)].sort(),
      text: "copies go through a tunnel, where Cloudflare's terms restrict large files (docs/network/tunnels.md#large-files)",
    },
  ];
  return remarks.flatMap(({ names, text }) =>
    names.length > 0 ? `${hostList(names, shown)}: ${text}` : [],
  );
}
