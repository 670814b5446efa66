/** Drops packets between a lab's hosts on the bridge, without notifying either end, as in a network failure. */

import { type Lab } from "../../lab/fleet/lab";
import { LAB_ADDRESS } from "../../lab/fleet/network";
import { run } from "../../lab/fleet/run";
import { leaderOf } from "../../lab/hosts/boot";

/** TCP ports of the lab's tailnet: the relay and the control server. */
const TAILNET_TCP = "{ 8443, 8081 }";
/** UDP ports that the tailnet does not use: DNS, and the connectors' QUIC. */
const OTHER_UDP = "{ 53, 7844 }";
/** Ports for visitors and for connectors. */
const EDGE_TCP = "{ 443, 7844 }";

/** A rule drops the packets that it matches; addresses are the lab's. */
export type Rule = string;

/**
 * All tailnet traffic that a host, or every host, sends or receives.
 * @param from only packets from this host @param to only packets to this host
 */
export function tailnet({ from, to }: { from?: string; to?: string } = {}): Rule[] {
  const who = `${from ? `ip saddr ${from} ` : ""}${to ? `ip daddr ${to} ` : ""}`;
  return [
    `${who}udp dport != ${OTHER_UDP} udp sport != ${OTHER_UDP}`,
    `${who}tcp dport ${TAILNET_TCP}`,
    `${who}tcp sport ${TAILNET_TCP}`,
  ];
}

/** The edge, for visitors and connectors. */
export const EDGE: readonly Rule[] = [
  `ip daddr ${LAB_ADDRESS} tcp dport ${EDGE_TCP}`,
  `ip saddr ${LAB_ADDRESS} tcp sport ${EDGE_TCP}`,
];

export class Cuts {
  /** @param tools a systemd machine of the lab whose nftables are used, since this machine may have none */
  constructor(
    private readonly lab: Lab,
    private readonly tools: string,
  ) {}

  address(host: string): string {
    return this.lab.machine(host).address;
  }

  /** Replaces all rules; an empty list lets all traffic pass. */
  async set(...rules: readonly Rule[]): Promise<void> {
    const lines = rules.map((rule) => `    ${rule} drop`).join("\n");
    const chain = (hook: string) =>
      `  chain ${hook} {\n    type filter hook ${hook} priority 0;\n${lines}\n  }\n`;
    const table = ["input", "forward", "output"].map(chain).join("");
    const input = `table bridge cuts\ndelete table bridge cuts\ntable bridge cuts {\n${table}}\n`;
    const { init } = this.lab;
    const leader = leaderOf(this.lab, this.tools);
    const { code, stderr } = await run(
      [
        "nsenter",
        `--mount=/proc/${init}/root/proc/${leader}/ns/mnt`,
        `--net=/proc/${init}/ns/net`,
        "--",
        "nft",
        "-f",
        "-",
      ],
      { input },
    );
    if (code !== 0) throw new Error(`nft: ${stderr}`);
  }
}
