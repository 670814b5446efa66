/** Asks every listening port of every host for a planted file, from another host and without a certificate. */

import { UNCHECKED_PORTS } from "../../components/ringrift/loop";
import { type Lab } from "../fleet/lab";
import { LabError } from "../fleet/labError";
import { inCheckout } from "../fleet/onHosts";
import { type Verdict } from "./links";
import { KEY } from "./providers";

/** The hosts get addresses of this range for the check. The stack's firewall admits it, as it does their IPv4 addresses. */
export const IPV6_RANGE = "fd77::/64";

/** The daemon's API and health port, and the loop's ports, which take in games and events. */
const OF_RINGRIFT = [8770, 8772, ...UNCHECKED_PORTS];

type Machine = Lab["machines"][number];

export interface Answer {
  readonly host: string;
  readonly address: string;
  readonly port: number;
  readonly result: "closed" | "answers" | "leaks";
}

const ipv6Of = ({ address }: Machine): string => `fd77::${address.split(".").at(-1)}`;

export async function askAsStranger(lab: Lab): Promise<Verdict> {
  const hosts = lab.machines.filter(({ name }) => lab.isUp(name));
  const ports = await Promise.all(hosts.map((host) => preparedPorts(lab, host)));
  const answers = hosts.map(async (host, index): Promise<Answer[]> => {
    const asker = hosts.find((other) => other !== host && !other.nat) ?? host;
    const targets = (ports[index] ?? []).flatMap((port) =>
      [host.address, ipv6Of(host)].map((address) => ({ host: host.name, address, port })),
    );
    const words = targets.map(({ address, port }) => `${address},${port}`).join(" ");
    const printed = await inCheckout(
      lab,
      asker,
      `/usr/bin/python3 -ES stranger.py ${KEY} ${words}`,
    );
    if (printed === null) throw new LabError("failed", `${asker.name} cannot ask ${host.name}`);
    const results = JSON.parse(printed) as Answer["result"][];
    return targets.map((target, at) => ({ ...target, result: results[at] ?? "closed" }));
  });
  return judgeAnswers((await Promise.all(answers)).flat());
}

/** Gives a host its IPv6 address, and returns the TCP ports on which it listens at any address. */
async function preparedPorts(lab: Lab, host: Machine): Promise<number[]> {
  const script = `ip address replace ${ipv6Of(host)}/64 dev host0 nodad; ss -Hltn`;
  const { code, stdout, stderr } = await lab.inside(host.name, ["sh", "-ec", script]);
  if (code !== 0) throw new LabError("failed", `listing the ports of ${host.name}: ${stderr}`);
  return [...new Set(stdout.matchAll(/:(\d+)\s/g).map(([, port]) => Number(port)))];
}

export function judgeAnswers(answers: readonly Answer[]): Verdict {
  const at = ({ host, address, port }: Answer): string => `port ${port} of ${host} (${address})`;
  const leak = answers.find(({ result }) => result === "leaks");
  if (leak) return { state: "failed", text: `${at(leak)} gives out .env.local` };
  const open = answers.filter(({ result }) => result === "answers");
  const unchecked = open.find(({ port }) => OF_RINGRIFT.includes(port));
  if (unchecked) return { state: "failed", text: `${at(unchecked)} asks for no certificate` };
  const portsOf = (some: readonly Answer[]): string =>
    [...new Set(some.map(({ port }) => port))].toSorted((a, b) => a - b).join(", ");
  // sshd answers on every host, so silence means that the check itself does not work.
  if (!open.some(({ address }) => address.includes(":")))
    return { state: "failed", text: "no port answers over IPv6, so nothing was checked there" };
  const text = `of the ports ${portsOf(answers)}, only ${portsOf(open)} answer, and none gives out a file`;
  return { state: "ok", text };
}
