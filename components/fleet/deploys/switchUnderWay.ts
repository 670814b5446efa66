/**
 * A host records a deploy only after its soak. This lets a rollback that comes earlier count that deploy already. Pure.
 * Example: all hosts run B, and w1 is soaking C. The rollback takes back C. Without this, it would take back B.
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { type Facts } from "../../host/facts";
import { type HistoryEntry } from "../../host/facts/history";

/** Returns the release to which a run is switching the host now. A first installation replaces none. */
export function switchOfRun({ release, pendingSwitch }: Facts): Facts["release"]["switching"] {
  return release.good && pendingSwitch?.state !== "switching" ? release.switching : undefined;
}

/** Returns the facts as they will be if the host passes the switch that a run has begun there. */
export function afterSwitch(facts: Facts, now: string): Facts {
  const [switching, { release, source, history = [] }] = [switchOfRun(facts), facts];
  if (!switching || !release.good) return facts;
  const { digest, commit, otherPackages, deploy } = switching;
  const left = { digest: release.good, commit: release.goodCommit ?? null, deploy: release.deploy };
  const entry: HistoryEntry = {
    at: now,
    digest,
    commit,
    operator: null,
    action: "up",
    outcome: "ok",
    error: null,
  };
  return {
    ...facts,
    release: {
      ...release,
      current: digest,
      good: digest,
      goodCommit: commit,
      previous: { ...left, at: now, otherPackages },
      rolledBackFrom: null,
      deploy: deploy?.to.id,
      deploys: [...(release.deploys ?? []), ...(deploy ? [deploy] : [])],
    },
    source: source && { ...source, commit: commit ?? source.commit },
    history: [entry, ...history],
    // The probe has looked for obstacles to another way back. The switch replaces a pending one, and uses up what was
    // prepared.
    obstacles: [],
    pendingSwitch: null,
    prepared: null,
  };
}
