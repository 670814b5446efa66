/**
 * A printed `fleet deploy … --for ID` may be run days later. This keeps it from undoing a deploy that came after that ID.
 * Example: w1 has got C since, so the command leaves w1 out. If the voters have got C, it refuses.
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { hostList } from "../../components/shared/hostList";
import { deploysIn, refuseIfOvertaken } from "../shared/restarts/fleetDeploys";
import { HostSelection } from "../shared/restarts/hostSelection";
import { NETWORK } from "../shared/stack/mistakes";
import { UsageError } from "../shared/terminal/usageError";
import { tell } from "./lines";

/**
 * Returns the limit that leaves out the workers with a later deploy, or undefined if no chosen worker has one.
 * @throws UsageError if the voters have a later deploy, or no host is left
 */
export async function limitFor(deployId: string, stack: string): Promise<string | undefined> {
  const selection = HostSelection.open([], { stack }, NETWORK);
  if (!selection) throw new UsageError("the inventory has errors; nothing was changed");
  const deploys = deploysIn(
    selection,
    await selection.survey([...selection.shardPlan.hosts.keys()]),
  );
  refuseIfOvertaken(deploys, { for: deployId, stack }, false);
  const chosen = selection.chosen.map(({ name }) => name);
  const later = chosen.filter((name) => deploys.keepsLaterDeploy(name, deployId));
  if (later.length === 0) return undefined;
  const what = `${hostList(later, 6)}: left alone, because a later deploy has got there`;
  if (later.length === chosen.length) throw new UsageError(`${what}; nothing was changed`);
  tell(what);
  return chosen.filter((name) => !later.includes(name)).join();
}
