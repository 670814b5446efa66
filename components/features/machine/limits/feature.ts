/** The daemon and its jobs get `p2p:limits`, and the recap names the hosts that cannot enforce them. */

import { type Feature, type FeatureRun } from "../../../fleet/run/hooks";
import { EMPTY_PART } from "../../../host/hostPart";
import { unenforced, unitLines } from "../../../host/unitLimits";
import { hostList } from "../../../shared/hostList";

export const limitsFeature: Feature = ({ config, plan }): Promise<FeatureRun> => {
  const { limits, state } = config;
  if (state !== "present" || unitLines(limits).length === 0) return Promise.resolve({});
  let notes = new Map<string, string[]>();
  return Promise.resolve({
    part: () => ({ ...EMPTY_PART, limits }),
    publish: (seen) => {
      const deployed = [...seen].filter(([name]) => plan.hosts.get(name)?.action === "deploy");
      notes = unenforced(limits, new Map(deployed));
      return Promise.resolve();
    },
    notices: () =>
      [...notes].map(([text, hosts]) => ({
        light: "green",
        reason: `${hostList(hosts, 5)}: ${text}`,
      })),
  });
};
