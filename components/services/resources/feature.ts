/** Hosts get the team's services with their release, and the recap says what a host cannot enforce. */

import { type Feature, type FeatureRun } from "../../fleet/resources/feature";
import { servicesPart } from "../part";
import { unenforcedNotes } from "../warnings";

export const servicesFeature: Feature = ({ config, plan, part }): Promise<FeatureRun> => {
  const { services, state } = config;
  if (state !== "present" || Object.keys(services).length === 0) return Promise.resolve({});
  let notes: readonly string[] = [];
  return Promise.resolve({
    // The placeholder of self-provisioned machines is not in the plan: they have no secrets before their adoption.
    part: (host) => (plan.hosts.has(host.name) ? servicesPart(services, host) : undefined),
    publish: (seen) => {
      notes = unenforcedNotes(services, part, seen);
      return Promise.resolve();
    },
    notices: () => notes.map((reason) => ({ light: "green", reason })),
  });
};
