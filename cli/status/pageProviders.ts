/** Renders the status page's table of providers. Pure. */

import { describeSum } from "../../components/features/monitoring/cost/text";
import { escapeHtml } from "../../components/shared/html";
import { type FleetStatus } from "../shared/health/fleetStatus";
import { isPart } from "../shared/health/part";
import { byProvider, type ProviderStatus } from "../shared/health/providers";
import { ENTRY_ERROR } from "../shared/health/refused";
import { type Column, foldedList, foldedNames, hostLink, idOf, table, time } from "./html";

const SHOWN_TROUBLES = 5;

/** Renders the table, also with the providers at which machines are paid for, but none is deployed. */
export function providerTable(status: FleetStatus): string {
  const deployed = byProvider(status.hosts, status.refused);
  const sums = new Map(status.cost?.providers.map((sum) => [sum.provider, sum]));
  const others = [...sums.keys()]
    .filter((name) => !deployed.some(({ provider }) => provider === name))
    .map((provider) => ({ provider, hosts: 0, healthy: 0, troubles: [] }));
  const costCell = ({ provider }: ProviderStatus): string => {
    const sum = sums.get(provider);
    return sum ? escapeHtml(describeSum(sum)) : "";
  };
  const healthyCell = ({ hosts, healthy }: ProviderStatus): string => {
    if (hosts === 0) return "none is deployed";
    const tone = healthy < hosts ? "ill" : isPart(status) ? "" : "well";
    return `<span class="${tone}">${healthy} of ${hosts}</span>`;
  };
  const columns: Column<ProviderStatus>[] = [
    { title: "Provider", isObvious: true, cell: ({ provider }) => escapeHtml(provider) },
    { title: "Healthy", kind: "short", cell: healthyCell },
    { title: "Cost", kind: "text", cell: costCell },
    { title: "Not healthy", kind: "text", isObvious: true, cell: troublesCell },
  ];
  return table(columns, [...deployed, ...others]);
}

/** Lists a provider's problems, those of the most hosts first. */
function troublesCell({ provider, troubles, refused }: ProviderStatus): string {
  const items = [
    ...(refused ? [{ hosts: refused, state: ENTRY_ERROR, since: null }] : []),
    ...troubles,
  ]
    .sort((a, b) => b.hosts.length - a.hosts.length)
    .map(({ state, since, hosts }) => {
      const names = foldedNames(idOf("trouble", hosts[0] ?? ""), hosts, hostLink);
      return `<span class="ill">${state}</span>${since === null ? "" : ` since ${time(since)}`}: ${names}`;
    });
  return foldedList(idOf("provider", provider), "troubles", items, SHOWN_TROUBLES);
}
