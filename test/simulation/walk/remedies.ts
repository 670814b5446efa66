/** Does what a run that is not green asks of its operator. It accepts no loss but a lone voter's restart. */

import { type Result } from "./commands";
import { type Fleet } from "./world";

/** Applies the printed remedies, and returns the variables for the stack's next run. */
export function applyRemedies(fleet: Fleet, { lines, outputs }: Result): Record<string, string> {
  const { groups = [], conditions = [] } = outputs?.recap ?? {};
  const hostsWith = (wanted: string) =>
    groups.flatMap(({ code, hosts }) => (code === wanted ? hosts : []));
  const text = lines.join("\n");

  // "If the machine is gone, delete its entry, even a retired one."
  for (const host of hostsWith("unreachable")) if (fleet.hasLeft(host)) delete fleet.entries[host];

  // "Its own device is logged out; run tailscale up there."
  const loggedOut = text.includes("run tailscale up there") ? hostsWith("tailnet-login") : [];
  for (const host of loggedOut) {
    const device = fleet.machines.get(host)?.logInByHand(`box-${host}`);
    fleet.edit(host, { tailscale_ip: device?.addresses[0] });
  }

  // "Check the address in Tailscale's admin console, and write it into the host's entry."
  if (text.includes("tailscale_ip") || conditions.some(({ code }) => code === "device-unlisted"))
    for (const [host, { device, hasOwnTailscaled }] of fleet.machines)
      if (!fleet.hasLeft(host) && (hasOwnTailscaled || fleet.entries[host]?.["tailscale_ip"]))
        fleet.edit(host, { tailscale_ip: device?.addresses[0] });

  const tunnels = fleet.settings["cloudflare"] as { tokenGeneration?: number; adopt?: object };
  if (text.includes("tokenGeneration"))
    tunnels.tokenGeneration = (tunnels.tokenGeneration ?? 1) + 1;
  for (const [, host = "", tunnel] of text.matchAll(/adopt\.(\w+)\.tunnel: ([\w-]+)/g))
    tunnels.adopt = { ...tunnels.adopt, [host]: { tunnel } };

  // "Restore the missing entries, with status: retired for each host that is to leave."
  for (const [host, { vanished }] of Object.entries(outputs?.hosts ?? {}))
    if (vanished) fleet.edit(host, { ssh_host: outputs?.sshHosts?.[host], status: "retired" });

  // The leader restarts for a new host, and a lone voter cannot do so without losing the quorum.
  const codes = conditions.map(({ code }) => code);
  const mustRestart = codes.includes("queue-refuses") && codes.includes("vote-needed");
  if (mustRestart && fleet.voters.length === 1) return { P2P_ALLOW_QUORUM_LOSS: "true" };

  // "Remove it from this inventory, or take it with --claim-hosts." Machines only move from prod to staging.
  if (fleet.name === "staging") return /claim.hosts/i.test(text) ? { P2P_CLAIM_HOSTS: "true" } : {};
  for (const host of hostsWith("other-fleet")) delete fleet.entries[host];
  return {};
}
