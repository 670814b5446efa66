/** Records the uninstall of retired hosts, and says what to do about the entries of machines that are gone. */

import { isGone } from "../../../../hosts/plan/action";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { type Notice } from "../../../fleet/conditions/notice";
import { type Feature, type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { uninstallAddress } from "../../../fleet/run/uninstalled";
import { hostList } from "../../../shared/hostList";

/** RingRift's leader parses its copy of the inventory several times a minute, and answers no request meanwhile. */
const MANY_GONE = 100;
const SHOWN_HOSTS = 12;

const NO_ANSWER =
  "If such a machine is gone, set status: terminated in its entry, and runs stop dialling it";

export const departuresFeature: Feature = (start) => {
  const { plan } = start;
  let silent: readonly string[] = [];
  let relisted: readonly string[] = [];
  return Promise.resolve({
    finish(end) {
      [silent, relisted] = [silentHosts(plan, end), relistedHosts(start, end)];
      return Promise.resolve();
    },
    notices: () => [
      ...about(silent, "retired, but not reached for the uninstall", NO_ANSWER),
      ...about(relisted, "retired, but perhaps reinstalled by an interrupted run", "Run up again"),
      ...pruneNotices(plan),
    ],
    outputs(_, { hosts }) {
      const clean = Object.entries(hosts).flatMap(([name, host]) => {
        // An outdated entry is held without a login, so the machine stays as clean as it was.
        const last = start.previous.hosts[name]?.uninstalledAt;
        if (last && start.revoked?.has(name))
          return [[name, { ...host, uninstalledAt: last }] as const];
        const address = uninstallAddress(plan.hosts.get(name));
        if (address === undefined || host.state !== "absent") return [];
        const uninstalledAt = relisted.includes(name) ? null : address;
        return [[name, { ...host, uninstalledAt }] as const];
      });
      return Promise.resolve({ hosts: { ...hosts, ...Object.fromEntries(clean) } });
    },
  });
};

function about(hosts: readonly string[], what: string, advice: string): Notice[] {
  const reason = `${what}: ${hostList(hosts, SHOWN_HOSTS)}. ${advice}`;
  return hosts.length === 0 ? [] : [{ light: "green", reason, isShownByDeploy: true }];
}

function silentHosts(plan: FleetPlan, { tasks }: RunEnd): string[] {
  return [...tasks.values()].flatMap(({ name, activate: { decision } }) => {
    const isSilent = decision.kind === "waiting" && decision.cause === "unreachable";
    return isSilent && isGone(plan.hosts.get(name)) ? name : [];
  });
}

/**
 * Returns the uninstalled hosts that are back in the node list of a voter which the last recorded run left up to date.
 * A run that saved no state has then deployed them again.
 */
function relistedHosts({ config, previous }: RunStart, { tasks }: RunEnd): string[] {
  // Without forwarders, hosts report the peers that were alive a moment ago instead.
  if (config.paths === null) return [];
  const listed = [...tasks.values()]
    .filter(({ name, isVoter }) => isVoter && previous.hosts[name]?.state === "healthy")
    .flatMap(({ facts }) => facts?.listedNodes ?? []);
  return [...new Set(listed)].filter((name) => tasks.get(name)?.isUninstalled);
}

function pruneNotices(plan: FleetPlan): Notice[] {
  const gone = [...plan.hosts.values()].filter(isGone).length;
  const reason = `the inventory has ${gone} entries of machines that are gone, which slow the leader down; delete these entries with npx fleet prune`;
  return gone < MANY_GONE ? [] : [{ light: "green", reason, isShownByDeploy: true }];
}
