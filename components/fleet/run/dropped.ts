/** Finds the hosts that are missing from the inventory although our daemon may still run on them. Pure. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { matchesLimit } from "../common/limit";
import { condition } from "../conditions/catalogue";
import { type Notice, notice } from "../conditions/notice";
import { byHand } from "../conditions/step";

const INVENTORY_CUT = condition({
  code: "inventory-cut",
  light: "yellow",
  text: "A voter or over a third of the hosts have vanished from the inventory.",
  remedy: "restore their entries, unless you meant to delete them",
  step: () => ({
    ...byHand("Check the inventory, and restore the entries that you did not mean to delete"),
    urgency: "host",
  }),
});

/** The last run's output `hosts` says this about a host. */
export interface LastHost {
  readonly state?: string;
  readonly deployed?: boolean;
}

/** Returns whether our daemon was installed on a host. */
export function wasDeployed(host: LastHost | undefined): boolean {
  return host?.deployed ?? host?.state === "healthy";
}

/**
 * Returns the last run's hosts, plus the nodes in the probed hosts' own node lists, since the state may be new or outdated.
 * Workers' lists count only if neither a voter nor the leader has answered: they are less trusted, and miss more runs.
 * @param limit only the lists of these hosts count, because the run replaces no other
 */
export function withListed(
  plan: FleetPlan,
  last: Readonly<Record<string, LastHost>>,
  seen: readonly (readonly [string, Facts | undefined])[],
  limit: readonly string[],
): Record<string, LastHost> {
  const core = seen.filter(
    ([name, facts]) =>
      facts?.release.current && (name === plan.coordinator || plan.voters.declared.includes(name)),
  );
  const listed = (core.length > 0 ? core : seen)
    .filter(([name]) => matchesLimit(name, limit))
    .flatMap(([, facts]) => facts?.listedNodes ?? []);
  const running = [...new Set(listed)].filter((name) => last[name]?.state !== "absent");
  return { ...last, ...Object.fromEntries(running.map((name) => [name, { deployed: true }])) };
}

/**
 * Returns the deployed hosts of the last run that the plan lacks.
 * @param plan of the whole fleet, so that a host that moves to another stack is not among them
 */
export function droppedHosts(plan: FleetPlan, last: Readonly<Record<string, LastHost>>): string[] {
  return Object.keys(last)
    .filter((name) => !plan.hosts.has(name) && wasDeployed(last[name]))
    .sort();
}

/**
 * Returns why the file looks cut short, or undefined if it does not.
 * @param voters of the last run and of the file
 */
export function signsOfCut(
  dropped: readonly string[],
  last: Readonly<Record<string, LastHost>>,
  voters: readonly string[],
): string | undefined {
  const total = Object.values(last).filter(wasDeployed).length;
  const lost = dropped.filter((name) => voters.includes(name));
  const signs = [
    ...(dropped.length * 3 > total ? [`${dropped.length} of ${total} running hosts`] : []),
    ...(lost.length > 0 ? [`${lost.length > 1 ? "voters" : "voter"} ${lost.join(", ")}`] : []),
  ];
  return signs.length === 0 ? undefined : signs.join(", among them ");
}

/**
 * Names the dropped hosts, and warns if the file looks cut short.
 * @param voters of the last run and of the file
 * @param spared former names of machines that are still in the file, and the hosts that this run leaves alone
 */
export function droppedNotices(
  plan: FleetPlan,
  last: Readonly<Record<string, LastHost>>,
  voters: readonly string[],
  spared: readonly string[],
): Notice[] {
  const dropped = droppedHosts(plan, last).filter((name) => !spared.includes(name));
  if (dropped.length === 0) return [];
  const note: Notice = {
    light: "green",
    leftover: "stays",
    reason: `dropped from the inventory, but not stopped: ${dropped.join(", ")}; put an entry back with a higher p2p_key_generation to restore its host, or with status: retired to remove the daemon`,
  };
  const signs = signsOfCut(dropped, last, voters);
  if (signs === undefined) return [note];
  const reason = `the inventory file may have been cut short: it drops ${signs}`;
  return [notice(INVENTORY_CUT, reason), note];
}
