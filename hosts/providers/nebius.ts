import { at, endpoint, instance, isId, itemsBelow, type States, textAt } from "./instance";
import { type Provider } from "./types";

const STATES: States = {
  up: "running",
  coming: "creating updating starting",
  stopped: "stopping stopped",
  lost: "error",
  gone: "deleting",
};

export const nebius = {
  title: "Nebius",
  idKey: "nebius_id",
  idPattern: null,
  user: "root",
  billsStopped: false,
  container: null,
  start: null,
  list: {
    command: "nebius compute instance list --all --format json",
    itemsOf: (page) => itemsBelow(page, "items") ?? (isEmptyPage(page) ? [] : undefined),
    paging: { next: ["next_page_token", "nextPageToken"] },
    scope: "project",
    read(item) {
      const path = ["status", "network_interfaces", 0, "public_ip_address", "address"] as const;
      const address = textAt(item, ...path).replace(/\/\d+$/, "");
      const word = textAt(item, "status", "state");
      const found = instance(textAt(item, "metadata", "id"), word, STATES, endpoint(address, null));
      const project = textAt(item, "metadata", "parent_id");
      return { ...found, scope: isId(project) ? project : undefined };
    },
  },
  api: null,
  price: null,
  // The platform is such as `gpu-h100-sxm`, and the preset such as `8gpu-128vcpu-1600gb`.
  readGpu(item) {
    const resources = at(item, "spec", "resources");
    const model = /^gpu-(\w+)/.exec(textAt(resources, "platform"))?.[1] ?? "";
    return [model.toUpperCase(), /^(\d+)gpu-/.exec(textAt(resources, "preset"))?.[1] ?? ""];
  },
} as const satisfies Provider;

/** Recognizes an empty page. Nebius leaves out empty fields, also `items`. */
function isEmptyPage(page: unknown): boolean {
  const isObject = typeof page === "object" && page !== null;
  return isObject && Object.keys(page).every((key) => key === "next_page_token");
}
