/**
 * A host that trains has the files of new secrets, and its daemon still has the old ones. This decides which hosts may
 * take the new ones with whatever switch comes next, such as a rollback. Pure.
 * Rules: components/fleet/deploys/README.md#secrets-only-move-forwards
 */

import { isDeepStrictEqual } from "node:util";
import { failureOf } from "../../../fleet/run/commandResult";
import { type RunEnd } from "../../../fleet/run/hooks";
import { isActivated, type Task } from "../../../fleet/run/task";
import { type Release } from "../../../host/spec";

const wantedOn = ({ activate: { spec } }: Task): Release["secrets"] | undefined =>
  spec.state === "present" ? spec.release.secrets : undefined;

const pathsOf = (secrets: Release["secrets"] | undefined): string[] =>
  Object.keys(secrets ?? {}).sort();

const lacksSecrets = (task: Task): boolean =>
  !!task.facts?.release.secretFiles &&
  !isDeepStrictEqual(task.facts.release.secretFiles, pathsOf(wantedOn(task)));

/** Returns what each host has to be told: the secrets that it waits for, or null if it no longer waits for any. */
export function awaitedSecrets({ tasks, results }: RunEnd): Map<Task, Release["secrets"] | null> {
  const trying = [...tasks.values()]
    .filter(lacksSecrets)
    .flatMap(({ name }) => results.get(name) ?? []);
  // The new secrets may be why a daemon has failed, and must then not make the way back fail too.
  const areSound =
    trying.some(isActivated) || trying.every(({ activate }) => failureOf(activate) === undefined);
  const told = [...tasks.values()].flatMap((task) => {
    const { name, facts, installer, together, secrets } = task;
    const [result, wanted] = [results.get(name), wantedOn(task)];
    if (!result || !wanted || !facts?.release.good || installer || isActivated(result)) return [];
    const hasFiles =
      secrets?.decision.kind !== "waiting" &&
      result.secrets.kind !== "left out" &&
      failureOf(result.secrets) === undefined;
    if (!hasFiles || task.prepare.decision.kind === "waiting") return [];
    // Without forwarders, a daemon that took the token alone would lose the others.
    const awaited = lacksSecrets(task) && areSound && !together ? wanted : null;
    // Other files make the host forget what it has waited for.
    const mayHaveForgotten = awaited !== null && result.secrets.kind === "verdict";
    const known = mayHaveForgotten ? null : (facts.release.awaitedSecrets ?? null);
    return isDeepStrictEqual(known, awaited && pathsOf(awaited)) ? [] : [[task, awaited] as const];
  });
  return new Map(told);
}
