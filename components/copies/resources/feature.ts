/** Files that keep themselves current: receivers pull them through the transfers. */

import { type Feature, type FeatureRun } from "../../fleet/resources/feature";
import { sha256 } from "../../host/digest";
import { carriesTransfers } from "../../fleet/settings/transfersMode";
import { copiesNotices } from "../notices";
import { copierProgram, copiesPart } from "../part";

export const copiesFeature: Feature = ({ config, plan, previous }): Promise<FeatureRun> => {
  const said =
    config.state === "present" ? copiesNotices(config, plan, previous.knowsCopies === true) : [];
  const notices = () => said.map((reason) => ({ light: "green" as const, reason }));
  if (!carriesTransfers(config)) return Promise.resolve({ notices });
  return Promise.resolve({
    staged: new Map([[sha256(copierProgram()), copierProgram()]]),
    // The placeholder of self-provisioned machines is not in the plan, and a guest may use no transfers.
    part: (host) => (plan.hosts.has(host.name) ? copiesPart(host, config.copies) : undefined),
    notices,
    outputs: () => Promise.resolve({ copies: Object.keys(config.copies).sort() }),
  });
};
