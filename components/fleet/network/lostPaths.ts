/** Predicts which nodes a change of the relays or the firewall would cut off from the leader or a voter. Pure. */

import { isIP } from "node:net";
import { isPrivate } from "../../../hosts/plan/addresses";
import { type Network, type Outage, reaches } from "../../../hosts/plan/reach";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { contains } from "../../shared/addressRanges";

export interface NetworkChange {
  readonly before: Network;
  readonly after: Network;
  /** Says whether a node has a daemon of ours, and so something to lose. */
  readonly isRunning: (node: string) => boolean;
  /** Returns the service that only this run would set up for a node. It may fail to, so that is no substitute yet. */
  readonly unproven: (node: DeployHostPlan) => Outage | undefined;
  /** Says which relays count afterwards. Hosts that a run leaves out know only the present ones. */
  readonly usableRelays: "all" | "present" | "none";
  /** These relays have not answered this run. */
  readonly silentRelays: readonly string[];
}

export interface LostPath {
  readonly from: string;
  readonly to: string;
  /** True if the path would stay, were it not for our firewall. */
  readonly isDropped: boolean;
}

export function lostPaths(change: NetworkChange): LostPath[] {
  const [before, after] = [withAllowed(change.before), withAllowed(change.after)];
  // A node may get through the firewall from an address that the plan does not know, so that case is judged too.
  const [openBefore, openAfter] = [
    { ...before, firewall: null },
    { ...after, firewall: null },
  ];
  const nodes = nodesOf(change);
  const isCentral = ({ now }: Node): boolean => now.coordinator || now.voter;
  const central = nodes.filter(isCentral);
  return nodes.flatMap((from) =>
    (isCentral(from) ? nodes : central).flatMap((to) => {
      const down = change.unproven(from.now) ?? change.unproven(to.now);
      const had = (network: Network) => reaches(from.now, to.now, network, down);
      const has = (network: Network) => reaches(from.next, to.next, network, down);
      const isLost = (had(before) && !has(after)) || (had(openBefore) && !has(openAfter));
      return isLost ? { from: from.now.name, to: to.now.name, isDropped: has(openAfter) } : [];
    }),
  );
}

interface Node {
  readonly now: DeployHostPlan;
  readonly next: DeployHostPlan;
}

function nodesOf({ before, after, isRunning, usableRelays, silentRelays }: NetworkChange): Node[] {
  const deployedIn = ({ plan }: Network) =>
    [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const relays = new Set(deployedIn(after).flatMap(({ mailboxes }) => mailboxes));
  return deployedIn(before)
    .filter(({ name }) => isRunning(name))
    .map((now) => {
      const planned = after.plan.hosts.get(now.name);
      // A host that the change makes the inventory refuse goes on running as it is.
      const next = planned?.action === "deploy" ? planned : now;
      const usable = { all: next.mailboxes, present: now.mailboxes, none: [] }[usableRelays];
      const offered = usable.filter((one) => next.mailboxes.includes(one) && relays.has(one));
      const answers = (relay: string): boolean => !silentRelays.includes(relay);
      // A silent relay replaces no other. If the node has it already and loses none that answers, nothing gets worse.
      const losesNone = now.mailboxes.filter(answers).every((one) => offered.includes(one));
      const mailboxes = offered.filter(
        (one) => answers(one) || (losesNone && now.mailboxes.includes(one)),
      );
      return { now, next: { ...next, mailboxes } };
    });
}

/** Takes the operator's word that a node dials from its address in the inventory, if `firewall.allow` has that. */
function withAllowed(network: Network): Network {
  const isAllowed = (from: DeployHostPlan, to: DeployHostPlan): boolean => {
    const own = network.firewall?.hosts[to.name];
    const ranges = (typeof own === "object" ? own : network.firewall)?.allow ?? [];
    const address = from.addresses.direct ?? from.connection.host;
    if (!isIP(address) || (isPrivate(address) && !isPrivate(to.addresses.direct ?? "")))
      return false;
    return ranges.some((range) => contains(range, address));
  };
  return { ...network, isAllowed };
}
