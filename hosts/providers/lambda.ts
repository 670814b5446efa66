import { isIP } from "node:net";
import { at, endpoint, instance, itemsBelow, type States, textAt } from "./instance";
import { CLOUD_INIT, type Provider } from "./types";

const STATES: States = {
  up: "active",
  coming: "booting",
  lost: "unhealthy",
  gone: "terminating terminated preempted",
};
/** Lambda's machines do not allow root logins. */
const USER = "ubuntu";

export const lambda = {
  title: "Lambda",
  idKey: null,
  idPattern: /^[0-9a-f]{32}$/,
  isNamedAfterAddress: true,
  user: USER,
  billsStopped: false,
  container: null,
  // A machine cannot find out its instance ID, so it joins under its host name, which it keeps for life.
  start: { ...CLOUD_INIT, id: "$(uname -n)" },
  list: {
    command:
      'curl -fsS -H "Authorization: Bearer $LAMBDA_API_KEY" https://cloud.lambda.ai/api/v1/instances',
    itemsOf: (page) => itemsBelow(page, "data"),
    paging: { next: ["page_token"] },
    // A key may see only one workspace, and the list does not name it.
    scope: "workspace",
    read(item) {
      const ip = textAt(item, "ip");
      const word = textAt(item, "status");
      const found = instance(textAt(item, "id"), word, STATES, endpoint(ip, null), USER);
      return isIP(ip) === 4 ? { ...found, name: ip.replaceAll(".", "-") } : found;
    },
  },
  api: {
    variable: "LAMBDA_API_KEY",
    origin: "https://cloud.lambda.ai",
    lists: [{ path: "/api/v1/instances", key: "data" }],
    pageParameter: "page_token",
  },
  price: { read: (item) => Number(textAt(item, "instance_type", "price_cents_per_hour")) / 100 },
  // The description is such as `8x A100 (40 GB SXM4)`; older lists have nothing else.
  readGpu(item) {
    const type = at(item, "instance_type");
    const [, count = "", model = ""] = /^(\d+)x (.+)/.exec(textAt(type, "description")) ?? [];
    return [textAt(type, "gpu_description") || model, textAt(type, "specs", "gpus") || count];
  },
} as const satisfies Provider;
