/** Describes the format of each provider's list of machines. */

import { isIP } from "node:net";
import { LAMBDA_USER } from "../../components/features/rentals/newEntry";
import { type ProviderName } from "../../hosts/providers";
import {
  at,
  endpoint,
  type SshEndpoint,
  type Instance,
  type InstanceState,
  plainWord,
  textAt,
  userOf,
} from "./instance";
import { awsScope, nebiusScope } from "./scope";

export interface ListFormat {
  /** Command that prints the list. */
  readonly command: string;
  /** Returns the machines of a page, or undefined if the page has another format. */
  readonly itemsOf: (page: unknown) => readonly unknown[] | undefined;
  /** Keys of the lists that an account has, if each kind of machine has its own. */
  readonly kinds?: readonly string[];
  /** What one list covers, if that is less than an account (see scope.ts). */
  readonly scope?: "region" | "project";
  readonly read: (item: unknown) => Instance;
}

const list = (value: unknown): readonly unknown[] | undefined =>
  Array.isArray(value) ? value : undefined;
/** Returns a reader that takes the page itself if it is a list, or else the first of these keys that has a list. */
const itemsBelow =
  (...keys: readonly string[]) =>
  (page: unknown) =>
    list(page) ?? keys.map((key) => list(at(page, key))).find((items) => items !== undefined);

type States = Readonly<Partial<Record<InstanceState, string>>>;

/**
 * Translates a provider's word into a state.
 * @param words the words for each state, separated by blanks
 */
function stateOf(word: string, words: States): InstanceState | undefined {
  const found = Object.entries(words).find(([, known]) =>
    known.split(" ").includes(word.toLowerCase()),
  );
  return found?.[0] as InstanceState | undefined;
}

function instance(
  id: string,
  word: string,
  words: States,
  endpoints: readonly SshEndpoint[],
  user = "",
): Instance {
  return {
    id,
    state: stateOf(word, words),
    word: plainWord(word),
    endpoints,
    user: userOf(user),
  };
}

const VAST: States = {
  up: "running",
  coming: "created loading rebooting",
  stopped: "stopped frozen exited",
  lost: "unknown offline",
};

/**
 * A machine may be reached directly and through a gateway. The gateway's port is one higher if Jupyter has the first.
 */
function readVast(item: unknown): Instance {
  const isJupyter = textAt(item, "image_runtype").includes("jupyter");
  const firstPort = Number(textAt(item, "ssh_port"));
  const gatewayPort = isJupyter && firstPort > 0 ? firstPort + 1 : firstPort;
  const endpoints = [
    ...endpoint(textAt(item, "public_ipaddr"), textAt(item, "ports", "22/tcp", 0, "HostPort")),
    ...endpoint(textAt(item, "ssh_host"), `${gatewayPort}`),
  ];
  const isMeantToStop = textAt(item, "intended_status") === "stopped";
  const word = textAt(item, "actual_status") || (isMeantToStop ? "stopped" : "created");
  return instance(textAt(item, "id"), word, VAST, endpoints);
}

const RUNPOD: States = {
  up: "running",
  coming: "provisioning starting created restarting",
  // A pod in the state ERROR still has its volume, and can be started.
  stopped: "exited paused error",
  gone: "terminated dead",
};

/** Accepts version 2 of the API, files of version 1, and the output of the Python package. */
function readRunpod(item: unknown): Instance {
  const direct = at(item, "ssh", "direct");
  const ports = list(at(item, "runtime", "ports")) ?? [];
  const open = ports.find((one) => textAt(one, "privatePort") === "22" && at(one, "isIpPublic"));
  const endpoints = [
    ...endpoint(textAt(direct, "host"), textAt(direct, "port")),
    ...endpoint(textAt(item, "publicIp"), textAt(item, "portMappings", "22")),
    ...endpoint(textAt(open, "ip"), textAt(open, "publicPort")),
  ];
  const word = textAt(item, "status") || textAt(item, "desiredStatus");
  return instance(textAt(item, "id"), word, RUNPOD, endpoints, textAt(direct, "username"));
}

const VULTR: States = {
  up: "active ok running",
  coming: "pending resizing installing installingbooting locked none",
  stopped: "suspended stopped",
};

/** Three words describe its state; the first one that is not normal counts. Bare metal has only one. */
function readVultr(item: unknown): Instance {
  const words = ["status", "power_status", "server_status"].map((key) => textAt(item, key));
  const word = words.find((one) => one !== "" && stateOf(one, VULTR) !== "up") ?? words[0] ?? "";
  return instance(textAt(item, "id"), word, VULTR, endpoint(textAt(item, "main_ip"), null));
}

const HETZNER: States = {
  up: "running",
  coming: "initializing starting migrating rebuilding",
  stopped: "off stopping",
  lost: "unknown",
  gone: "deleting",
};

function readHetzner(item: unknown): Instance {
  const network = textAt(item, "public_net", "ipv6", "ip");
  const endpoints = [
    ...endpoint(textAt(item, "public_net", "ipv4", "ip"), null),
    // The API returns a network; the machine has its first address.
    ...endpoint(network.replace(/::\/64$/, "::1"), null),
  ];
  const found = instance(textAt(item, "id"), textAt(item, "status"), HETZNER, endpoints);
  return { ...found, name: textAt(item, "name") || undefined };
}

const LAMBDA: States = {
  up: "active",
  coming: "booting",
  lost: "unhealthy",
  gone: "terminating terminated preempted",
};

function readLambda(item: unknown): Instance {
  const ip = textAt(item, "ip");
  const word = textAt(item, "status");
  const found = instance(textAt(item, "id"), word, LAMBDA, endpoint(ip, null), LAMBDA_USER);
  // Its host name, which is all that it knows about itself.
  return isIP(ip) === 4 ? { ...found, name: ip.replaceAll(".", "-") } : found;
}

const NEBIUS: States = {
  up: "running",
  coming: "creating updating starting",
  stopped: "stopping stopped",
  lost: "error",
  gone: "deleting",
};

function readNebius(item: unknown): Instance {
  const path = ["status", "network_interfaces", 0, "public_ip_address", "address"] as const;
  const address = textAt(item, ...path).replace(/\/\d+$/, "");
  const word = textAt(item, "status", "state");
  const found = instance(textAt(item, "metadata", "id"), word, NEBIUS, endpoint(address, null));
  return { ...found, scope: nebiusScope(item) };
}

const AWS: States = {
  up: "running",
  coming: "pending",
  stopped: "stopping stopped",
  gone: "shutting-down terminated",
};

function readAws(item: unknown): Instance {
  const endpoints = endpoint(textAt(item, "PublicIpAddress"), null);
  const found = instance(textAt(item, "InstanceId"), textAt(item, "State", "Name"), AWS, endpoints);
  return { ...found, scope: awsScope(item) };
}

/** Returns a reservation's machines, each with its account. `--query` may have removed the reservations. */
function machinesOf(reservation: unknown): readonly unknown[] {
  const machines = list(at(reservation, "Instances")) ?? list(reservation) ?? [reservation];
  const OwnerId = at(reservation, "OwnerId");
  return machines.map((machine) => ({ OwnerId, ...(machine as object) }));
}

/** Recognizes an empty page of Nebius, which leaves out empty fields, also `items`. */
function isEmptyPage(page: unknown): boolean {
  const isObject = typeof page === "object" && page !== null;
  return isObject && Object.keys(page).every((key) => key === "next_page_token");
}

const VULTR_LISTS = ["instances", "bare_metals"];

export const LIST_FORMATS: Readonly<Record<ProviderName, ListFormat>> = {
  vast: {
    command: "vastai show instances --raw",
    itemsOf: itemsBelow("instances"),
    read: readVast,
  },
  runpod: {
    command:
      'curl -fsS -H "Authorization: Bearer $RUNPOD_API_KEY" "https://api.runpod.io/v2/pods?includeClusterPods=true"',
    itemsOf: (page) => itemsBelow("pods")(at(page, "data", "myself") ?? page),
    read: readRunpod,
  },
  vultr: {
    command:
      "(vultr-cli instance list -o json --per-page 500 && vultr-cli bare-metal list -o json --per-page 500)",
    // The client may print null for an empty list.
    itemsOf: (page) =>
      itemsBelow(...VULTR_LISTS)(page) ?? ((at(page, "meta") ?? at(page, "Meta")) ? [] : undefined),
    kinds: VULTR_LISTS,
    read: readVultr,
  },
  hetzner: {
    command: "hcloud server list -o json",
    itemsOf: itemsBelow("servers"),
    read: readHetzner,
  },
  lambda: {
    command:
      'curl -fsS -H "Authorization: Bearer $LAMBDA_API_KEY" https://cloud.lambda.ai/api/v1/instances',
    itemsOf: itemsBelow("data"),
    read: readLambda,
  },
  aws: {
    command: "aws ec2 describe-instances --output json",
    itemsOf: (page) => itemsBelow("Reservations")(page)?.flatMap(machinesOf),
    scope: "region",
    read: readAws,
  },
  nebius: {
    command: "nebius compute instance list --all --format json",
    itemsOf: (page) => itemsBelow("items")(page) ?? (isEmptyPage(page) ? [] : undefined),
    scope: "project",
    read: readNebius,
  },
};
