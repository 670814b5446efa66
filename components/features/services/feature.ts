/** Hosts get the team's services with their release, and the recap says what a host cannot enforce, and what crashes. */

import { type Notice } from "../../fleet/conditions/notice";
import { type Feature, type FeatureRun } from "../../fleet/run/hooks";
import { isUnattended } from "../../fleet/settings/unattended";
import { servicesPart } from "./part";
import { leaveToSupervisors, supervisedNotices } from "./supervised";
import { unenforcedNotes } from "./warnings";

export const servicesFeature: Feature = ({ config, plan, shardPlan }): Promise<FeatureRun> => {
  const { services, state } = config;
  if (state !== "present" || Object.keys(services).length === 0) return Promise.resolve({});
  let notes: readonly string[] = [];
  let troubles: readonly Notice[] = [];
  return Promise.resolve({
    // A host outside the plan is the guests' placeholder host. It gets no services, as guests lack their secrets.
    part: (host) =>
      plan.hosts.has(host.name) ? servicesPart(services, host, config.failover?.fence) : undefined,
    publish: (seen) => {
      notes = unenforcedNotes(services, shardPlan, seen, config.firewall !== null);
      return Promise.resolve();
    },
    register: (given) => {
      const tasks = isUnattended() ? given.map(leaveToSupervisors) : given;
      troubles = supervisedNotices(tasks, isUnattended());
      return Promise.resolve(tasks);
    },
    notices: () => [...troubles, ...notes.map((reason): Notice => ({ light: "green", reason }))],
  });
};
