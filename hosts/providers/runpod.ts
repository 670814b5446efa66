import { asList, at, endpoint, instance, itemsBelow, type States, textAt } from "./instance";
import { type Provider, VOLUME } from "./types";

const STATES: States = {
  up: "running",
  coming: "provisioning starting created restarting",
  // A pod in the state ERROR still has its volume, and can be started.
  stopped: "exited paused error",
  gone: "terminated dead",
};

/** The readers accept version 2 of the API, files of version 1, and the output of the Python package. */
export const runpod = {
  title: "RunPod",
  idKey: "runpod_id",
  idPattern: null,
  user: "root",
  billsStopped: false,
  container: {
    supervisor: "own",
    startScript: "/post_start.sh",
    sshGateway: true,
    // RunPod's serverless containers use the second one.
    volumes: [VOLUME, "/runpod-volume"],
  },
  start: { form: "command", id: "${RUNPOD_POD_ID:-}", limit: null },
  list: {
    command:
      'curl -fsS -H "Authorization: Bearer $RUNPOD_API_KEY" "https://api.runpod.io/v2/pods?includeClusterPods=true"',
    itemsOf: (page) => itemsBelow(at(page, "data", "myself") ?? page, "pods"),
    paging: {
      next: ["pagination.nextCursor", "nextCursor"],
      hasMore: ["pagination.hasNextPage", "hasNextPage"],
    },
    scope: "account",
    read(item) {
      const direct = at(item, "ssh", "direct");
      const isSsh = (port: unknown) => textAt(port, "privatePort") === "22";
      const ports = asList(at(item, "runtime", "ports")) ?? [];
      const open = ports.find((port) => isSsh(port) && at(port, "isIpPublic"));
      const endpoints = [
        ...endpoint(textAt(direct, "host"), textAt(direct, "port")),
        ...endpoint(textAt(item, "publicIp"), textAt(item, "portMappings", "22")),
        ...endpoint(textAt(open, "ip"), textAt(open, "publicPort")),
      ];
      const word = textAt(item, "status") || textAt(item, "desiredStatus");
      return instance(textAt(item, "id"), word, STATES, endpoints, textAt(direct, "username"));
    },
  },
  api: {
    variable: "RUNPOD_API_KEY",
    origin: "https://api.runpod.io",
    lists: [{ path: "/v2/pods?includeClusterPods=true", key: "pods" }],
    pageParameter: "cursor",
    detailPath: "/v2/pods/",
  },
  price: {
    // Version 1 has the last two keys; the first of them includes savings plans.
    read: (item) =>
      Number(textAt(item, "cost")) ||
      Number(textAt(item, "adjustedCostPerHr")) ||
      Number(textAt(item, "costPerHr")),
  },
  readGpu: (item) => [
    textAt(item, "gpu", "displayName") ||
      textAt(item, "gpu", "id") ||
      textAt(item, "machine", "gpuDisplayName") ||
      textAt(item, "machine", "gpuTypeId"),
    textAt(item, "gpu", "count") || textAt(item, "gpuCount"),
  ],
} as const satisfies Provider;
