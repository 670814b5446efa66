/** Warns about hosts whose devices would get the same name in the tailnet. */

import { quote, type Report } from "../finding";
import { alikeDevices } from "../plan/deviceName";
import { type FleetPlan } from "../plan/types";

const MAX_SHOWN = 5;

/** Reports each host whose device name collides. If hosts do not join the tailnet, there is nothing to check. */
export function deviceRules(plan: FleetPlan, hostsJoinTailnet: boolean): Report[] {
  if (!hostsJoinTailnet) return [];
  return [...alikeDevices(plan)].flatMap(([name, hosts]) =>
    hosts.map((host) => {
      const others = hosts.filter((other) => other !== host).map((other) => quote(other.name));
      const more = others.length > MAX_SHOWN ? ` and ${others.length - MAX_SHOWN} more` : "";
      return {
        code: "device-collision" as const,
        path: ["hosts", host.name],
        atKey: true,
        message: `its device in the tailnet is called ${quote(name)}, like that of ${others.slice(0, MAX_SHOWN).join(", ")}${more}`,
        hint: "rename one of them, or write tailscale_ip at each",
      };
    }),
  );
}
