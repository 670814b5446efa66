/**
 * Tells apart two plans that read the same but write different files or secrets, by digests of their inputs. Digests of
 * the files themselves would not do, because some contain the time of the run. Pure.
 */

import { HIDDEN, replaceSecrets, secretsIn } from "../../../hosts/secrets";
import { shortDigest } from "../../host/digest";
import { type ChangePlan, type PlanEntry } from "../common/planTypes";
import { type RunStart } from "../run/hooks";
import { type FleetOutputs } from "../run/outputs";
import { type Task } from "../run/task";
import { driftOf } from "./hostValues";

/** Returns the inputs' digests, or undefined if the entries show every value that changes. */
export function unshownInputs(
  { config, inventory }: RunStart,
  tasks: readonly Task[],
  entries: readonly PlanEntry[],
  { tailnet }: Partial<FleetOutputs>,
): ChangePlan["unshown"] {
  const writesContents = ({ prepare, secrets, activate, facts }: Task): boolean =>
    driftOf(prepare, secrets, facts?.installed ? undefined : activate).some(
      ({ kind }) => kind !== "commit",
    );
  const isShortened = ({ section, text, lines = [] }: PlanEntry): boolean =>
    section === "outside" || [text, ...lines].some((line) => line.includes(HIDDEN));
  if (!tasks.some(writesContents) && !entries.some(isShortened)) return undefined;
  const settings = [config.origin, config.fromVoters?.settings].map((source) =>
    source?.names.map((name) => [name, source.get(name)]).sort(),
  );
  return {
    "the inventory": shortDigest(replaceSecrets(inventory.root)),
    // The stack's own secrets are among the settings, so nobody can test a guess of the inventory's.
    "the settings": shortDigest([...settings, ...secretsIn(inventory.root)]),
    ...(tailnet?.policy && { "your part of the tailnet's policy": tailnet.policy.foreign }),
  };
}
