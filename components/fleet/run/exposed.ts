/** Finds the daemons that machines outside the fleet can reach, from the plan and the probe of this run. Pure. */

import { isLoopback } from "../../../hosts/checkedInventory";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type Task } from "./task";
import { listenOf, whyUnguarded } from "./warnings";

const EVERYWHERE: ReadonlySet<string> = new Set(["0.0.0.0/0", "::/0"]);

/**
 * Returns why each exposed host is exposed: either its plan has no firewall, or its firewall does not protect the
 * daemon.
 */
export function exposedHosts(
  plan: FleetPlan,
  tasks: ReadonlyMap<string, Pick<Task, "prepare" | "activate" | "facts">>,
): Record<string, string> {
  const found = [...plan.hosts.values()].flatMap((host): [string, string][] => {
    const task = tasks.get(host.name);
    if (host.action !== "deploy" || task?.activate.spec.state === "absent") return [];
    const planned =
      host.supervisor === "launchd"
        ? "macOS gets no firewall rules; turn p2p:paths on"
        : "no firewall closes the daemon's ports; set p2p:firewall to on";
    const why = host.exposure === "all, exposed" ? planned : task && whyOpen(task);
    return why === undefined ? [] : [[host.name, why]];
  });
  return Object.fromEntries(found);
}

function whyOpen(task: Pick<Task, "prepare" | "activate" | "facts">): string | undefined {
  const [prepare, activate] = [task.prepare.spec, task.activate.spec];
  if (prepare.state !== "present" || activate.state !== "present") return undefined;
  if (isLoopback(listenOf(activate))) return undefined;
  const unguarded = whyUnguarded(prepare, activate, task.facts);
  if (unguarded !== undefined) return `${unguarded}; turn p2p:paths on`;
  const { ipv4 = [], ipv6 = [] } = prepare.firewall ?? {};
  const open = [...ipv4, ...ipv6].find((range) => EVERYWHERE.has(range));
  return open && `${open} may reach the daemon; name addresses in p2p:firewall.allow`;
}
