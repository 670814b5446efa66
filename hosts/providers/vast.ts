import { endpoint, instance, itemsBelow, type States, textAt } from "./instance";
import { type Provider, VOLUME } from "./types";

const STATES: States = {
  up: "running",
  coming: "created loading rebooting",
  stopped: "stopped exited",
  paused: "frozen",
  lost: "unknown offline",
};

export const vast = {
  title: "Vast.ai",
  idKey: "vast_instance_id",
  idPattern: /^\d+$/,
  user: "root",
  billsStopped: false,
  container: {
    supervisor: "supervisord",
    startScript: "/root/onstart.sh",
    sshGateway: true,
    volumes: [VOLUME],
  },
  start: { form: "script", id: "${CONTAINER_ID:-${VAST_CONTAINERLABEL:-}}", limit: 4048 },
  list: {
    command: "vastai show instances --raw",
    itemsOf: (page) => itemsBelow(page, "instances"),
    paging: { next: ["next_token"], total: ["total_instances"] },
    scope: "account",
    // A machine may be reached directly and through a gateway. The gateway's port is one higher if Jupyter has the first.
    read(item) {
      const isJupyter = textAt(item, "image_runtype").includes("jupyter");
      const firstPort = Number(textAt(item, "ssh_port"));
      const ports = firstPort > 0 ? [firstPort, firstPort + 1] : [];
      const [gatewayPort, otherPort] = isJupyter ? ports.reverse() : ports;
      const directPort = textAt(item, "ports", "22/tcp", 0, "HostPort");
      const endpoints = [
        ...endpoint(textAt(item, "public_ipaddr"), directPort),
        ...endpoint(textAt(item, "ssh_host"), `${gatewayPort}`).map((one) => ({
          ...one,
          otherPort,
        })),
      ];
      const isMeantToStop = textAt(item, "intended_status") === "stopped";
      const word = textAt(item, "actual_status") || (isMeantToStop ? "stopped" : "created");
      return instance(textAt(item, "id"), word, STATES, endpoints);
    },
  },
  api: {
    variable: "VAST_API_KEY",
    origin: "https://console.vast.ai",
    lists: [{ path: "/api/v1/instances/?limit=25", key: "instances" }],
    pageParameter: "after_token",
  },
  // The price includes storage.
  price: { read: (item) => Number(textAt(item, "dph_total")) },
  readGpu: (item) => [textAt(item, "gpu_name"), textAt(item, "num_gpus")],
} as const satisfies Provider;
