/** Every host restarts its daemon when it hangs. */

import { hasFolder } from "../../../../hosts/plan/selfManaged";
import { type Feature, type FeatureRun } from "../../../fleet/run/hooks";
import { sha256 } from "../../../host/digest";
import { watchdogPart, watchdogProgram } from "./part";

export const watchdogFeature: Feature = ({ config }): Promise<FeatureRun> => {
  const seconds = config.watchdog;
  if (seconds === null) return Promise.resolve({});
  // The watchdog must not kill a start that a rollout is still waiting for.
  const startSeconds = Math.max(seconds, config.healthSeconds);
  return Promise.resolve({
    staged: new Map([[sha256(watchdogProgram()), watchdogProgram()]]),
    // It reads /proc, which macOS does not have.
    part: (host) =>
      hasFolder(host) && host.supervisor === "launchd"
        ? undefined
        : watchdogPart(host, { seconds, startSeconds }),
  });
};
