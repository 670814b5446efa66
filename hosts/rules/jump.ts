/** Checks that `ssh_jump` names a usable jump host, without a loop or a second jump. */

import { quote, type Report } from "../finding";
import { findJump } from "../plan/connection";
import { type ReadFleet, type ReadHost } from "../unvalidated";

export function jumpRules(host: ReadHost, fleet: ReadFleet): Report[] {
  const text = host.ssh.jump;
  if (text === null) return [];
  const path = ["hosts", host.name, "ssh_jump"];
  const jump = findJump(host, fleet);
  if (!jump) {
    return [
      {
        code: "jump-unknown",
        path,
        message: `${quote(text)} is neither a host of the file nor user@host[:port]`,
        ...fleet.suggestName(text),
      },
    ];
  }
  if (jump.name === null) return [];
  if (jump.host === "" && fleet.hosts.get(jump.name)?.p2pManaged === false)
    return [{ code: "jump-unknown", path, message: `${quote(text)} has no ssh_host` }];
  const secondJump = fleet.hosts.get(jump.name)?.ssh.jump ?? null;
  if (jump.name === host.name || secondJump === host.name) {
    const hops = jump.name === host.name ? [host.name] : [host.name, jump.name];
    const loop = [...hops, host.name].map(quote).join(" → ");
    return [{ code: "jump-cycle", path, message: `the jump hosts form a loop: ${loop}` }];
  }
  if (secondJump === null) return [];
  // Pulumi's command plugin supports one jump host, so longer chains are refused here.
  const message = `${quote(text)} is itself reached through ${quote(secondJump)}; only one jump host is possible`;
  return [{ code: "jump-chain", path, message }];
}
