/** Finds, before any feature begins, the edits since the last `up` that would take something from running hosts by mistake. */

import * as pulumi from "@pulumi/pulumi";
import { type Facts } from "../../host/facts";
import { typosOfFleet, typosOfHosts } from "../membership/typos";
import { findVanished } from "../membership/vanished";
import { inputsOf } from "../plan/edits";
import { ConfigError } from "../resources/config";
import { makeGoals } from "../run/goals";
import { Features, type RunStart } from "../run/hooks";
import { PartialRun } from "../run/leftOut";
import { goalOptions } from "./makeTasks";
import { probeAgain } from "./probe";

/**
 * Returns the mistakes about single hosts, and the hosts that the run has to leave out for them.
 * @throws ConfigError if a mistake concerns the whole fleet
 */
export async function findMistakes(
  known: Omit<RunStart, "partial" | "now">,
): Promise<Pick<RunStart, "typos" | "vanished"> & { readonly spared: readonly string[] }> {
  const start = { ...known, partial: new PartialRun(), now: new Date().toISOString() };
  const typos = typosOfHosts(start);
  const ofFleet = typosOfFleet(start, inputsOf(start.inventory, start.config).settings, typos);
  if (ofFleet.length > 0) throw new ConfigError([...ofFleet, "Nothing was changed."].join("\n"));
  const vanished = await findVanished(start, {
    ask: (names) => askDaemons(names, start),
    isPreview: pulumi.runtime.isDryRun(),
  });
  return { typos, vanished, spared: [...typos.keys(), ...vanished] };
}

/** Probes these hosts, also those of other shards. A goal without any feature says where the daemon is. */
async function askDaemons(
  names: readonly string[],
  start: RunStart,
): Promise<ReadonlyMap<string, Facts>> {
  if (!start.config.probe) return new Map();
  const goals = makeGoals(start.plan, await goalOptions(start, await Features.begin([], start)));
  return probeAgain(goals, start)(names);
}
