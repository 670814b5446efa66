/** Opens the relays' port, and names the paths that our firewall drops and the ports that it cannot guard. */

import * as pulumi from "@pulumi/pulumi";
import { findLostContact } from "../../../fleet/checks/leaderContact";
import { type Notice } from "../../../fleet/conditions/notice";
import { isChangeHeld, membershipFeature } from "../../../fleet/membership/feature";
import { outsideCallersWarning } from "../../../fleet/network/outsideCallers";
import { networkStateOf } from "../../../fleet/network/resources";
import { warn } from "../../../fleet/resources/previewLog";
import { wasDeployed } from "../../../fleet/run/dropped";
import { type Feature, type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { brokerOf } from "../../../fleet/settings/features/relay";
import { groupBy } from "../../../shared/groupBy";
import { hostList } from "../../../shared/hostList";
import { droppedPathsWarning } from "./droppedPaths";

const SHOWN_HOSTS = 5;

export const firewallFeature: Feature = (start, before = []) => {
  const { config, plan, inventory, previous, cutOff } = start;
  const { firewall, relay } = config;
  const network = { plan, firewall, broker: brokerOf(relay) };
  const warnOfDroppedPaths = (): void => {
    const warning = config.state === "present" ? droppedPathsWarning(relay, network) : undefined;
    if (warning !== undefined) warn(warning);
  };
  // Versions before 0.9.0 did not record the relays and the firewall, so the next run cannot hold a harmful change.
  const isUnguarded = !previous.network && Object.values(previous.hosts).some(wasDeployed);
  const warnsAtOnce = pulumi.runtime.isDryRun() || (isUnguarded && !start.onlyDeclares);
  if (warnsAtOnce) warnOfDroppedPaths();
  let notices: readonly Notice[] = [];
  return Promise.resolve({
    extend: (options) => ({
      ...options,
      firewall: (host) => {
        const rules = options.firewall?.(host) ?? null;
        const isOpen = rules && host.openRelay;
        return isOpen ? { ...rules, openPort: host.networkPort } : rules;
      },
    }),
    publish(seen) {
      // When nodes have lost the leader, our own firewall is the first suspect.
      if (!warnsAtOnce && findLostContact(plan, seen)) warnOfDroppedPaths();
      return Promise.resolve();
    },
    finish(end) {
      notices = [...outsideCallerNotices(start, end), ...forwardedPortNotices(end)];
      return Promise.resolve();
    },
    notices: () => (cutOff ? [cutOff, ...notices] : notices),
    outputs() {
      const { fleet } = inventory;
      const isApplied = fleet && config.probe && !isChangeHeld(before);
      const state = isApplied ? networkStateOf(start, fleet) : previous.network;
      return Promise.resolve(state ? { network: state } : {});
    },
  });
};
firewallFeature.needs = [membershipFeature];

/** Warns while the run is to put a forwarder in front of a daemon that has run without one. */
function outsideCallerNotices({ config }: RunStart, { tasks }: RunEnd): Notice[] {
  if (!config.paths) return [];
  const names = [...tasks.values()].flatMap(({ name, facts, activate }) => {
    const hasBareDaemon = facts && !facts.paths && (facts.release.good ?? facts.oldDaemon);
    return hasBareDaemon && activate.spec.state === "present" ? name : [];
  });
  const reason = outsideCallersWarning(config.firewall, names);
  return reason === undefined ? [] : [{ light: "green", reason }];
}

/** Returns a note for each list of ports that a DNAT rule forwards. It is no fault, because another firewall may guard them. */
export function forwardedPortNotices({
  tasks,
  results,
}: Pick<RunEnd, "tasks" | "results">): Notice[] {
  const open = [...tasks].flatMap(([name, { facts }]) => {
    // The run may have started or stopped a container since the probe.
    const result = results.get(name)?.activate;
    const newest =
      result?.kind === "verdict" && result.verdict.ok ? result.verdict : facts?.firewall;
    return newest?.forwardedPorts ? [{ name, ports: newest.forwardedPorts }] : [];
  });
  return groupBy(
    open,
    ({ ports }) => ports.join(),
    ([{ ports }], members): Notice => {
      const names = members.map(({ name }) => name);
      const what = `port${ports.length === 1 ? "" : "s"} ${ports.join(", ")}`;
      const reason = `${hostList(names, SHOWN_HOSTS)}: our firewall cannot guard ${what}, which Docker or another DNAT rule forwards: publish on 127.0.0.1, or use --network host`;
      return { light: "green", reason };
    },
  );
}
