/** Models and training data move between nodes by rsync, through the path forwarders. */

import { type Feature, type FeatureRun } from "../../../fleet/run/hooks";
import { carriesTransfers, transfersNotice } from "../../../fleet/settings/transfersMode";
import { sha256 } from "../../../host/digest";
import { sshProgram, transfersPart } from "./part";

const SHORT_NOTICE = "models will not reach the leader: see docs/operate/transfers.md";

export const transfersFeature: Feature = ({ config }): Promise<FeatureRun> => {
  if (!carriesTransfers(config)) {
    const notice = config.state === "present" ? transfersNotice(config) : undefined;
    return Promise.resolve({
      notices: () =>
        notice === undefined ? [] : [{ light: "green", reason: notice, short: SHORT_NOTICE }],
    });
  }
  const program = sshProgram();
  return Promise.resolve({
    staged: new Map([[sha256(program), program]]),
    part: (host) => transfersPart(host, program),
  });
};
