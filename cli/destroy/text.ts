/** Renders the screens of `fleet destroy`. Pure. */

import { plural } from "../../components/fleet/common/amounts";
import { foldRows } from "../../components/fleet/report/foldRecap";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { hostList, isCut, LARGE_FLEET } from "../../components/shared/hostList";
import { type DestroyPlan } from "./plan";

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

const listed = (names: readonly string[], shown = SHOWN): string =>
  `${hostList(names, shown)}${isCut(names, shown) ? " (--json lists all)" : ""}`;

const listedIfMany = (names: readonly string[]): string =>
  listed(names, names.length > LARGE_FLEET ? SHOWN : Infinity);

const section = (title: string, items: readonly string[]): string[] =>
  items.length === 0 ? [] : [`${title}:`, ...items.map((item) => `  ${item}`)];

export function goingLines(
  { macs, losses, resources, dnsNames }: DestroyPlan,
  { tailnet }: FleetSettings,
): string[] {
  const objects = Object.entries(resources).map(([type, count]) => {
    const noun = NOUNS[type.split(":").at(-1) ?? ""];
    return noun ? plural(count, noun) : `${count} of ${type}`;
  });
  const onHosts = foldRows(losses, "why").map(({ hosts, why }) => `${listedIfMany(hosts)}: ${why}`);
  return section("This goes, and cannot be undone", [
    ...macs.map((name) => `${name}: uninstall by its installer, which may ask for sudo's password`),
    ...onHosts,
    ...(tailnet ? ["the devices that runs have joined to the tailnet, except those below"] : []),
    ...(objects.length > 0 ? [objects.join(", ")] : []),
    ...(dnsNames.length > 0 ? [`the names ${listed(dnsNames)}`] : []),
    "the stack's outputs",
  ]);
}

/** Renders what stays on purpose. The plan, the ending and a repeat all have this section. */
export function stayingLines(
  { untouched, stays }: DestroyPlan,
  { tailnet }: FleetSettings,
): string[] {
  return section("This stays", [
    "the machines, with their checkouts, games and models; rented ones still cost money",
    ...foldRows(untouched, "why").map(
      ({ hosts, why }) => `whatever runs on ${listedIfMany(hosts)} (${why})`,
    ),
    ...stays,
    ...(tailnet ? ["your own rules in the tailnet's policy, and your own devices"] : []),
    ...(tailnet?.dns ? ["the tailnet's DNS settings; change them in the admin console"] : []),
    "the empty stack, its settings and the inventory",
  ]);
}

/** @param isLeaderWaiting is true if the leader is a Mac, which the other hosts' run cannot uninstall after them */
export function waitLine(trainers: readonly string[], isLeaderWaiting: boolean): string {
  const drain =
    " Until then, the hosts are drained, and the leader stays to receive the results. After a day, the command stops waiting, and ends no job.";
  return `${listed(trainers)}: uninstalled once the job has ended.${isLeaderWaiting ? drain : ""}`;
}

export function obstacleLines({ obstacles, failures }: DestroyPlan): string[] {
  const reasons = foldRows(obstacles, "why", ({ kind }) => kind).map(
    ({ hosts, why }) => `${listed(hosts)}: ${why}`,
  );
  return [
    ...section("These steps cannot be taken now", failures),
    ...section("These hosts cannot be uninstalled now", reasons),
  ];
}
