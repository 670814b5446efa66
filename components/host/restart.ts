/** Decides whether a run restarts a running daemon, and what it would start instead. */

import { areSameSettings, compareCarried, settingsOf } from "./carried";
import { compareVenv } from "./compareJobs";
import { sha256, shortDigest } from "./digest";
import { differs, type Drift } from "./drift";
import { type Facts } from "./facts";
import { hasSameCode } from "./facts/daemonCode";
import { type ActivatePresent, type ActivateSpec, type Release } from "./spec";

/** Previews and recaps call a restart by this name, and so does the agent's step. */
export const SERVICE_RESTART = "service restart";

/** Returns the drift which says that the run restarts the daemon. */
export const restartDrift = (why: string): Drift =>
  differs({ kind: "restart" }, SERVICE_RESTART, "none", why);

/** This flag matters only while the daemon starts, so adding it needs no restart. */
const NEWER_FLAG = "--ignore-supervisor";

/**
 * Returns a digest that is equal for releases which start the daemon in the same way. The agent has the same rule:
 * `start_of` in payload/agent/release/release.py.
 */
export function startDigest(release: Release): string {
  const argv = release.launch.argv.filter((word) => word !== NEWER_FLAG);
  const launch = { ...release.launch, argv };
  return shortDigest({ ...release, files: null, services: undefined, launch });
}

/**
 * Returns true unless the host is certain to keep its daemon running when it switches to this release. The agent has
 * the same rule: `needs_restart` in payload/agent/phases/activate.py.
 */
export function restartsDaemon(spec: ActivateSpec, facts: Facts): boolean {
  const { service, health } = facts;
  const isUp =
    service?.state === "running" && health?.status === 200 && health.nodeId === spec.node;
  return !isUp || restartsHealthyDaemon(spec, facts);
}

/** Returns whether the switch restarts the daemon even if that is up by then. */
export function restartsHealthyDaemon(spec: ActivateSpec, facts: Facts): boolean {
  if (spec.state === "absent" || spec.restart || facts.oldDaemon) return true;
  if (spec.keepsRelease) return compareCarried(spec.release, facts).length > 0;
  const { release } = facts;
  const isAsInstalled =
    (release.intact || release.current === spec.digest) &&
    !switchesCode(spec.release, facts) &&
    release.runs !== false &&
    !runsOnEdits(spec.release, facts);
  return !isAsInstalled || startsOtherwise(spec.release, facts);
}

/** Returns whether the release starts the daemon otherwise than the one in use does. */
export function startsOtherwise(wanted: Release, facts: Facts): boolean {
  const { starts, startsWithoutLeader, goodCommit } = facts.release;
  const compared = hasSameCode(facts) ? withCommit(wanted, goodCommit ?? "") : wanted;
  return ![starts, startsWithoutLeader].includes(startDigest(compared));
}

export function withCommit({ launch, ...release }: Release, commit: string): Release {
  const environment = { ...launch.environment, RINGRIFT_BUILD_VERSION: commit };
  return { ...release, launch: { ...launch, environment } };
}

/** Returns whether the daemon may have been started from an edited unit. Later edits are undone without a restart. */
function runsOnEdits(wanted: Release, { service, files }: Facts): boolean {
  if (!service) return false;
  if (service.alterations.some(({ fault }) => fault === "unsupervised")) return true;
  const isEdited =
    service.alterations.length > 0 || files["service"]?.digest !== sha256(wanted.service);
  return isEdited && service.startedEdited !== false;
}

/** Returns the commit of `p2p:source`, or null if the checkout is not managed. */
export function commitOf({ launch }: Release): string | null {
  return launch.environment["RINGRIFT_BUILD_VERSION"] ?? null;
}

/** Returns whether the host would get another commit, packages or interpreter than it was last healthy on. */
function switchesCode(wanted: Release, facts: Facts): boolean {
  const commit = commitOf(wanted);
  const present = [facts.source?.commit, facts.release.goodCommit];
  return (
    facts.release.unfinished === true ||
    compareVenv(facts).length > 0 ||
    (commit !== null && !hasSameCode(facts) && present.some((one) => (one ?? commit) !== commit))
  );
}

/** Returns whether a host that has had a healthy release would get new code, packages or a new interpreter. */
export function bringsNewCode(spec: ActivateSpec, facts: Facts): boolean {
  if (spec.state === "absent" || spec.keepsRelease || facts.release.good === null) return false;
  return switchesCode(spec.release, facts);
}

/** Returns whether this release, or its commit, has failed on the host and was not healthy there since. */
export function hasFailedBefore(spec: ActivateSpec, facts: Facts): boolean {
  if (spec.state === "absent" || spec.keepsRelease) return false;
  // Packages are no part of the digest.
  const isOther = spec.digest !== facts.release.good || compareVenv(facts).length > 0;
  return (facts.release.failed ?? []).some(
    ({ digest, commit }) => returnsTo(commit, spec, facts) || (digest === spec.digest && isOther),
  );
}

/** Returns whether `up` would bring back the commit, the settings or the packages that `fleet rollback` has left. */
export function undoesRollback(spec: ActivateSpec, facts: Facts): boolean {
  const { rolledBackFrom: left, good, goodCommit = null, settings } = facts.release;
  if (!left || spec.state === "absent" || spec.keepsRelease) return false;
  if (returnsTo(left.commit, spec, facts)) return true;
  if (left.commit !== commitOf(spec.release) || !hasLeftSettings(spec, facts)) return false;
  const wasOfPackages =
    left.digest === good ||
    (left.commit === goodCommit && areSameSettings(left.settings, settings));
  return !wasOfPackages || (compareVenv(facts).length > 0 && hasLeftPackages(facts));
}

/** Returns whether the wanted settings are those that a rollback has left, whoever leads or votes by now. */
export function hasLeftSettings({ digest, release }: ActivatePresent, facts: Facts): boolean {
  const left = facts.release.rolledBackFrom;
  return left?.digest === digest || areSameSettings(left?.settings, settingsOf(release));
}

/** Returns whether the wanted packages are those that a rollback has left. If no record tells, they may be. */
export function hasLeftPackages({ jobs, release }: Facts): boolean {
  const { commit, otherPackages, packages } = release.rolledBackFrom ?? {};
  // The other packages may come from that commit's file of requirements, which a probe does not read.
  if (jobs.changes.every(({ fault }) => fault === "damaged"))
    return !otherPackages || commit !== release.goodCommit;
  if (packages !== undefined) return (jobs.packages ?? packages) === packages;
  return otherPackages === true;
}

const returnsTo = (commit: string | null, { release }: ActivatePresent, facts: Facts): boolean =>
  commit !== null && commit === commitOf(release) && commit !== facts.source?.commit;
