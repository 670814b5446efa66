/** Warns of games and models that exist only on a host that is being retired. */

import * as pulumi from "@pulumi/pulumi";
import { type Notice } from "../../fleet/report/notice";
import { type Feature, type FeatureRun } from "../../fleet/run/hooks";
import { type Task } from "../../fleet/run/task";
import { isAllCopied, listFiles, summarizeData } from "./text";
import { findUniqueData, type UniqueData } from "./uniqueData";

const SHOWN_FILES = 3;

export const drainFeature: Feature = ({ connector, config, plan }): Promise<FeatureRun> => {
  // When the whole fleet leaves, no host stays to compare with.
  if (config.state === "absent" || !config.probe) return Promise.resolve({});
  const notices: Notice[] = [];
  return Promise.resolve({
    register: async (tasks) => {
      const leaving = tasks
        .filter(isRetiring)
        .map(({ name, connection }) => ({ name, connection, folder: null }));
      if (leaving.length === 0) return tasks;
      for (const [name, data] of await findUniqueData(leaving, plan, connector)) {
        if (isAllCopied(data)) continue;
        const reason = retirementWarning(name, data);
        void pulumi.log.warn(reason);
        // Retiring deletes no data, so the run is still green.
        notices.push({ light: "green", reason });
      }
      return tasks;
    },
    notices: () => notices,
  });
};

/** Returns whether this run removes a daemon from the host. */
function isRetiring({ activate, facts }: Task): boolean {
  const hasRelease = (facts?.release.current ?? null) !== null;
  return activate.spec.state === "absent" && activate.decision.kind === "needed" && hasRelease;
}

function retirementWarning(name: string, data: UniqueData): string {
  const files = listFiles(data, SHOWN_FILES);
  const examples = files.length > 0 ? ` Files: ${files.join(", ")}.` : "";
  return `${name} is retired, and ${summarizeData(data)}.${examples} Its data stays on its disk: copy it before you give the machine back.`;
}
