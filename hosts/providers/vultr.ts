import { at, endpoint, instance, itemsBelow, stateOf, type States, textAt } from "./instance";
import { CLOUD_INIT, type Provider } from "./types";

const STATES: States = {
  up: "active ok running",
  coming: "pending resizing installing installingbooting locked none",
  stopped: "suspended stopped",
};
const KINDS = ["instances", "bare_metals"];

export const vultr = {
  title: "Vultr",
  idKey: "vultr_id",
  idPattern: null,
  user: "root",
  billsStopped: true,
  container: null,
  start: CLOUD_INIT,
  list: {
    command:
      "(vultr-cli instance list -o json --per-page 500 && vultr-cli bare-metal list -o json --per-page 500)",
    // The client may print null for an empty list.
    itemsOf: (page) =>
      itemsBelow(page, ...KINDS) ?? ((at(page, "meta") ?? at(page, "Meta")) ? [] : undefined),
    paging: { next: ["meta.links.next"], previous: ["meta.links.prev"], total: ["meta.total"] },
    kinds: KINDS,
    scope: "account",
    // Three words describe a machine's state; the first one that is not normal counts. Bare metal has only one.
    read(item) {
      const words = ["status", "power_status", "server_status"].map((key) => textAt(item, key));
      const word = words.find((one) => one !== "" && stateOf(one, STATES) !== "up") ?? words[0];
      const endpoints = endpoint(textAt(item, "main_ip"), null);
      return instance(textAt(item, "id"), word ?? "", STATES, endpoints);
    },
  },
  api: {
    variable: "VULTR_API_KEY",
    origin: "https://api.vultr.com",
    lists: [
      { path: "/v2/instances?per_page=500", key: "instances" },
      { path: "/v2/bare-metals?per_page=500", key: "bare_metals" },
    ],
    pageParameter: "cursor",
  },
  price: null,
  // Plans are such as `vcg-a100-12c-120g-80vram`, which has no count, and `vbm-112c-2048gb-8-h100-gpu`.
  readGpu(item) {
    const plan = textAt(item, "plan").toUpperCase();
    const [, count = "", metal] = /^VBM-.*?(?:-(\d+))?-([A-Z]\w+)-GPU$/.exec(plan) ?? [];
    return [metal ?? /^VCG-(\w+)-/.exec(plan)?.[1] ?? "", count];
  },
} as const satisfies Provider;
