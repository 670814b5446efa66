/** Says for the plan how much a newly chosen standby will fetch from the leader. */

import { size } from "../../../fleet/common/amounts";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { type Standby } from "../../../fleet/settings/features/standby";
import { askHosts } from "../../../host/probe/askHosts";
import { standbyRules } from "../standbyRules";
import { type StandbySituation } from "./choice";

export async function describeFirstCopy(
  standby: Standby,
  { holders }: StandbySituation,
  { tasks }: RunEnd,
  { config, connector, plan }: RunStart,
): Promise<string> {
  if (holders.includes(standby.host)) return "it goes on with the copy that it has";
  const leader = plan.hosts.get(plan.coordinator ?? "");
  const unknown = "the size of its first copy is not known, because the leader cannot be asked";
  // A Mac whose sudo needs a password has no task, but its user can read the data.
  if (leader?.action !== "deploy" || !(leader.byInstaller || tasks.get(leader.name)?.facts))
    return unknown;
  const { rule, games } = standbyRules(standby, []);
  const { name, aiServicePath } = leader;
  const sizeOf = { files: [rule.files, games?.files ?? []], exclude: rule.exclude };
  const asked = await askHosts([leader], connector, config, { aiServicePath, sizeOf });
  const [bytes, gameBytes] = asked.get(name)?.sizes ?? [];
  if (bytes === undefined) return unknown;
  const more = gameBytes ? `, and up to ${size(gameBytes)} of games if its disk has room` : "";
  return `its first copy of the leader's data has ${size(bytes)}${more}`;
}
