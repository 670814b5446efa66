import { asList, at, endpoint, instance, itemsBelow, type States, textAt } from "./instance";
import { CLOUD_INIT, type Provider } from "./types";

const STATES: States = {
  up: "running",
  coming: "initializing starting migrating rebuilding",
  stopped: "off stopping",
  lost: "unknown",
  gone: "deleting",
};

export const hetzner = {
  title: "Hetzner",
  idKey: "hetzner_id",
  idPattern: /^\d+$/,
  user: "root",
  billsStopped: true,
  container: null,
  start: CLOUD_INIT,
  list: {
    command: "hcloud server list -o json",
    itemsOf: (page) => itemsBelow(page, "servers"),
    paging: {
      next: ["meta.pagination.next_page"],
      previous: ["meta.pagination.previous_page"],
      number: ["meta.pagination.page"],
      total: ["meta.pagination.total_entries"],
    },
    // A token sees one project, and the list does not name it.
    scope: "project",
    read(item) {
      const network = textAt(item, "public_net", "ipv6", "ip");
      const endpoints = [
        ...endpoint(textAt(item, "public_net", "ipv4", "ip"), null),
        // The API returns a network; the machine has its first address.
        ...endpoint(network.replace(/::\/64$/, "::1"), null),
      ];
      const found = instance(textAt(item, "id"), textAt(item, "status"), STATES, endpoints);
      return { ...found, name: textAt(item, "name") || undefined };
    },
  },
  api: {
    variable: "HCLOUD_TOKEN",
    origin: "https://api.hetzner.cloud",
    lists: [{ path: "/v1/servers?per_page=50", key: "servers" }],
    pageParameter: "page",
  },
  price: { read: readPrice, usualCurrency: "EUR", isOfNewMachines: true },
  readGpu: null,
} as const satisfies Provider;

/** Returns the list price before tax. A server type has one price for each location. */
function readPrice(item: unknown): number {
  const location =
    textAt(item, "location", "name") || textAt(item, "datacenter", "location", "name");
  const prices = asList(at(item, "server_type", "prices"));
  const here = prices?.find((price) => textAt(price, "location") === location);
  return Number(textAt(here, "price_hourly", "net"));
}
