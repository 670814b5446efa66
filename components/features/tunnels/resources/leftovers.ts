/**
 * Handles our tunnels that no state has and no host needs, which a killed run or a lost state leaves behind.
 * Example: a run is killed after it has made gpu-7's tunnel. If gpu-7 is then retired, the next run deletes the tunnel.
 * If its entry is deleted instead, the run only names the tunnel.
 * Rules: components/features/tailnet/ownership/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { isGone } from "../../../../hosts/plan/action";
import { matchesLimit } from "../../../fleet/common/limit";
import { type Notice } from "../../../fleet/conditions/notice";
import { announce } from "../../../fleet/resources/previewLog";
import { noteOwnWork } from "../../../fleet/resources/stackRun";
import { nodeOfKey } from "../../../fleet/state/tunnels";
import { hostList } from "../../../shared/hostList";
import { targetOf, type UnstoredTunnel } from "../owner";
import { type TunnelsArgs } from "../runTypes";
import { deleteWithNames } from "./connections";
import { type TunnelOwnership } from "./ownership";

/**
 * Deletes those whose host the inventory retires. The others are only named, because a missing entry may be an
 * oversight, or another shard may still have their IDs.
 * @param mustStay whether this run has to leave a node's tunnel alone
 */
export async function closeLeftovers(
  args: TunnelsArgs,
  ownership: TunnelOwnership,
  mustStay: (node: string) => boolean,
): Promise<Notice[]> {
  const { api, plan, others, settings, partial, limit = [], isRemoval } = args;
  const { survey, owners } = ownership;
  if (!api || !survey) return [];
  const wanted = new Set(ownership.wanted().map(({ hostname }) => hostname));
  const nodeOf = ({ key }: UnstoredTunnel): string => nodeOfKey(key ?? "") ?? "";
  const isLeftOver = (tunnel: UnstoredTunnel): boolean => {
    if (wanted.has(tunnel.name)) return false;
    const host = plan.hosts.get(nodeOf(tunnel));
    if (host) return isRemoval || isGone(host);
    // In a sharded fleet, only the voters' stack reports a tunnel whose host is in no shard.
    return others?.accessToken === undefined && !others?.plan.hosts.has(nodeOf(tunnel));
  };
  const isDue = (node: string): boolean =>
    plan.hosts.has(node) &&
    matchesLimit(node, limit) &&
    !partial.leavesOut(node) &&
    !mustStay(node);
  const leftovers = [...owners.unstored.values()].filter(isLeftOver);
  const due = leftovers.filter(
    (tunnel) => owners.ownerOf({ tunnel }) === "ours" && isDue(nodeOf(tunnel)),
  );
  for (const { id, name } of due) {
    announce(`p2p:cloudflare: the leftover tunnel ${name} is deleted with its DNS name`);
    noteOwnWork();
    const record = survey.records.find(
      (one) => targetOf(one) === id && owners.ownerOf({ record: one }) === "ours",
    );
    if (!pulumi.runtime.isDryRun())
      await deleteWithNames(api, settings.accountId, survey.zoneId, [
        { id, record: record?.id ?? null },
      ]);
  }
  const names = leftovers.flatMap((one) => (due.includes(one) ? [] : one.name)).sort();
  const reason = `tunnels that no host needs are left at Cloudflare: ${hostList(names, 8)}; run fleet orphans --remove`;
  return names.length === 0 ? [] : [{ light: "green", reason }];
}
