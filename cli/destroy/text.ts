/** Renders the screens of `fleet destroy`. Pure. */

import { WAIT_FOR_JOBS } from "../../components/fleet/overrides";
import { type PlanEntry } from "../../components/fleet/plan/types";
import { plural } from "../../components/fleet/report/amounts";
import { hostList } from "../../components/shared/hostList";
import { type DestroyPlan, type DestroyObstacle } from "./plan";

const SHOWN = 12;

const NOUNS: Readonly<Record<string, string>> = {
  DnsRecord: "DNS record",
  TailnetKey: "auth key",
  ZeroTrustAccessApplication: "Access application",
  ZeroTrustAccessPolicy: "Access rule",
  ZeroTrustAccessServiceToken: "service token",
  ZeroTrustTunnelCloudflared: "tunnel",
  ZeroTrustTunnelCloudflaredConfig: "ingress configuration",
};

const section = (title: string, items: readonly string[]): string[] =>
  items.length === 0 ? [] : [`${title}:`, ...items.map((item) => `  ${item}`)];

/** @param entries are those of the uninstall's plan, which also names the jobs that end */
export function planLines(
  plan: DestroyPlan,
  entries: readonly PlanEntry[],
  hasTailnet: boolean,
): string[] {
  const { macs, resources, dnsNames, untouched } = plan;
  const objects = Object.entries(resources).map(([type, count]) => {
    const noun = NOUNS[type.split(":").at(-1) ?? ""];
    return noun ? plural(count, noun) : `${count} of ${type}`;
  });
  const onHosts = entries
    .filter(({ section: where, hosts }) => where === "irreversible" && hosts.length > 0)
    .map(({ hosts, text }) => `${hostList(hosts, SHOWN)}: ${text}`);
  return [
    ...section("This goes, and cannot be undone", [
      ...macs.map(
        (name) => `${name}: uninstall by its installer, which may ask for sudo's password`,
      ),
      ...onHosts,
      ...(hasTailnet ? ["the devices that runs have joined to the tailnet"] : []),
      ...(objects.length > 0 ? [objects.join(", ")] : []),
      ...(dnsNames.length > 0 ? [`the names ${hostList(dnsNames, SHOWN)}`] : []),
      "the stack's outputs",
    ]),
    ...section("This stays", [
      "the machines, with their checkouts, games and models; rented ones still cost money",
      ...untouched.map(({ hosts, why }) => `whatever runs on ${hostList(hosts, SHOWN)} (${why})`),
      ...(hasTailnet ? ["the tailnet's policy, and the devices that you have joined"] : []),
      "the empty stack, its settings and the inventory",
    ]),
  ];
}

/** @param leadingMac is uninstalled before the wait, so it receives no result of these jobs */
export function waitLines(
  trainers: readonly string[],
  leadingMac: string | undefined,
  stackFlag: string,
): string[] {
  const wait = `${hostList(trainers, SHOWN)}: uninstalled once the job has ended.`;
  if (leadingMac === undefined) return [wait];
  return [
    wait,
    `The leader ${leadingMac} goes first, so the models of these jobs stay on their hosts. To let them reach it, first run:`,
    `  npx fleet drain ${trainers.join(" ")}${stackFlag}`,
  ];
}

/** @param again returns this command for the same stack, with a further override */
export function obstacleLines(
  obstacles: readonly DestroyObstacle[],
  again: (override?: string) => string,
): string[] {
  const has = (...kinds: DestroyObstacle["kind"][]): boolean =>
    obstacles.some(({ kind }) => kinds.includes(kind));
  const reasons = obstacles.map(({ hosts, why }) => `${hostList(hosts, SHOWN)}: ${why}`);
  return [
    ...section("These hosts cannot be uninstalled now", reasons),
    ...(has("unreachable", "untrusted")
      ? ["If a machine is gone for good, write status: terminated in its entry."]
      : []),
    ...(has("deferred")
      ? ["To let the jobs finish first (--end-jobs ends them):", `  ${again(WAIT_FOR_JOBS)}`]
      : ["When that is settled:", `  ${again()}`]),
  ];
}
