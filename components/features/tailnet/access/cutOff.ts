/**
 * New tags or a new name can take a device's connections away. This finds the needed connections that a change would
 * cut, and holds back the device changes that cause this. Pure.
 * Example: the run logs in to gpu-1 by its MagicDNS name, and would rename that device. Its change is held, and the
 * other devices change.
 * Rules: components/features/tailnet/README.md#who-reaches-whom
 */

import { SSH_PORT } from "../policy";
import { lossBetween } from "./access";
import { peerAfter, type TailnetChange } from "./losses";
import { type Peer } from "./selectors";

/** A TCP connection over the tailnet that has to go on working. */
export interface NeededConnection {
  readonly from: Peer;
  readonly to: Peer;
  readonly port: number;
  /** The port that it uses after the run. @default the same */
  readonly portAfter?: number;
  /** For the run's SSH connections, this is the login user. It is undefined for connections between nodes. */
  readonly login?: string;
  /** True if the destination is dialled by its MagicDNS name. @default false */
  readonly isByName?: boolean;
}

export interface Cut extends NeededConnection {
  /** Says what is lost: the dialled name, access to the port, or the login by Tailscale SSH. */
  readonly cause: "name" | "port" | "login";
  /** Lists the open questions on which the cut depends. It is empty if the cut is certain. */
  readonly questions: readonly string[];
}

export function findCuts(change: TailnetChange, connections: readonly NeededConnection[]): Cut[] {
  return connections.flatMap((connection): Cut[] => {
    const { from, to, port, portAfter = port, login, isByName } = connection;
    const [source, target] = [peerAfter(change, from), peerAfter(change, to)];
    if (isByName && target.dnsName !== to.dnsName)
      return [{ ...connection, cause: "name", questions: [] }];
    const before = change.before.toPort(from, to, port);
    const portLoss = lossBetween(before, change.after.toPort(source, target, portAfter));
    if (portLoss) return [{ ...connection, cause: "port", questions: portLoss }];
    if (login === undefined || !to.runsSsh || port !== SSH_PORT) return [];
    const [loginLoss] = [false, true].flatMap((isUnchecked) => {
      const sshLogin = { login, isUnchecked };
      const lost = lossBetween(
        change.before.toLogin(from, to, sshLogin),
        change.after.toLogin(source, target, sshLogin),
      );
      return lost ? [lost] : [];
    });
    return loginLoss ? [{ ...connection, cause: "login", questions: loginLoss }] : [];
  });
}

export interface SafeTailnetChange {
  /** The change without the devices that are held. */
  readonly change: TailnetChange;
  /** Has the cuts for which each device is held, by its name. */
  readonly held: ReadonlyMap<string, readonly Cut[]>;
  /** The cuts that remain when those devices stay as they are. */
  readonly remaining: readonly Cut[];
}

/**
 * Drops the change of each device at either end of a cut connection. That may cut other connections, so it repeats
 * until no further device is affected.
 */
export function holdCuttingDevices(
  wanted: TailnetChange,
  connections: readonly NeededConnection[],
): SafeTailnetChange {
  const changed = new Map(wanted.changed);
  const change = { ...wanted, changed };
  const held = new Map<string, Cut[]>();
  for (;;) {
    const cuts = findCuts(change, connections);
    const heldCountBefore = held.size;
    for (const name of changed.keys()) {
      // A lost name is only the destination's doing, so it does not hold the device that dials it.
      const deviceCuts = cuts.filter(
        ({ from, to, cause }) => to.name === name || (from.name === name && cause !== "name"),
      );
      if (deviceCuts.length > 0) held.set(name, deviceCuts);
    }
    if (held.size === heldCountBefore) return { change, held, remaining: cuts };
    for (const name of held.keys()) changed.delete(name);
  }
}
