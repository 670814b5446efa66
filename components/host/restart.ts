/** Whether a run restarts a daemon that is running, or only changes files beside it. */

import { compareVenv } from "../jobs/compare";
import { sha256, shortDigest } from "./digest";
import { type Facts } from "./facts";
import { type ActivateSpec, type Release } from "./spec";

/** What preview and recap call it; also the name of the agent's step. */
export const SERVICE_RESTART = "service restart";

/** It only matters when the daemon starts. */
const NEWER_FLAG = "--ignore-supervisor";

/**
 * Releases with the same digest start the daemon in the same way. The agent has the same rule: `start_of` in
 * host/release.py.
 */
export function startDigest(release: Release): string {
  const argv = release.launch.argv.filter((word) => word !== NEWER_FLAG);
  return shortDigest({ ...release, files: null, launch: { ...release.launch, argv } });
}

/** True unless the host is certain to keep its daemon running when it switches to this release. */
export function restartsDaemon(spec: ActivateSpec, facts: Facts): boolean {
  if (spec.state === "absent") return true;
  const { release, service, health, files } = facts;
  const isUp =
    service?.state === "running" && health?.status === 200 && health.nodeId === spec.node;
  const isAsInstalled =
    release.intact &&
    compareVenv(facts).length === 0 &&
    release.runs !== false &&
    service?.alterations.length === 0 &&
    files["service"]?.digest === sha256(spec.release.service);
  return !isUp || !isAsInstalled || release.starts !== startDigest(spec.release);
}
