/** Describes a provider. The compiler asks for every part; null says that the provider does not have it. */

import { type Instance } from "./instance";

export interface Provider<IdKey = `${string}_id`> {
  /** Messages show the provider under this name. */
  readonly title: string;
  /** Names the inventory key that holds a host's instance ID. Without one, the ID is part of the host's name. */
  readonly idKey: IdKey | null;
  /** Tells its instance IDs from machines' names, which an inventory may have in their place. */
  readonly idPattern: RegExp | null;
  /** Set if a machine's host name is its public address, such as `203-0-113-7`. */
  readonly isNamedAfterAddress?: true;
  /** Its machines accept logins as this user. */
  readonly user: string;
  /** Whether a stopped machine costs as much as a running one. */
  readonly billsStopped: boolean;
  /** Describes its containers. It is null if the provider rents out whole machines with systemd. */
  readonly container: ContainerKind | null;
  readonly start: Start | null;
  readonly list: ListFormat;
  /** It is null if the API needs signed requests, so that only the provider's own client can get the list. */
  readonly api: ListApi | null;
  readonly price: PriceFormat | null;
  /** Reads the GPUs of a list's entry. The model and the count are empty if the entry does not say. */
  readonly readGpu: ((item: unknown) => readonly [model: string, count: string]) | null;
}

export interface ContainerKind {
  /** Names what starts and restarts the daemon. `own` is a supervisord that we install. */
  readonly supervisor: "supervisord" | "own";
  /** The provider runs this script when the container starts. We may have to create it. */
  readonly startScript: string;
  /** Whether SSH goes through a gateway of the provider, which forwards no other port to the container. */
  readonly sshGateway: boolean;
  /** A persistent volume may be mounted at these paths. */
  readonly volumes: readonly string[];
}

/** The usual mount point of a container's volume. */
export const VOLUME = "/workspace";

/** Says how a machine gets the script with which it joins the fleet by itself, and where it finds its instance ID. */
export interface Start {
  /** `script`: run at each start. `command`: takes the place of the image's own. `user-data`: run once, by cloud-init. */
  readonly form: "script" | "command" | "user-data";
  /** A shell expression for the instance id, which is put between double quotes. */
  readonly id: string;
  /** The longest script that the provider takes, in characters; null if no limit is known. */
  readonly limit: number | null;
}

/** The limit is that of AWS, which is the smallest that any provider documents. */
export const CLOUD_INIT: Start = {
  form: "user-data",
  id: "$(cat /var/lib/cloud/data/instance-id)",
  limit: 16_384,
};

/** Describes the list of machines that `fleet sync` reads. */
export interface ListFormat {
  /** Command that prints the list. */
  readonly command: string;
  /** Returns the machines of a page, or undefined if the page has another format. */
  readonly itemsOf: (page: unknown) => readonly unknown[] | undefined;
  readonly paging: PagingKeys;
  /** Keys of the lists that an account has, if each kind of machine has its own. */
  readonly kinds?: readonly string[];
  /** What one list covers. `fleet sync` labels accounts itself; any other scope is known only if `read` returns it. */
  readonly scope: "account" | "region" | "project" | "workspace";
  readonly read: (item: unknown) => Instance;
}

/** Says where a page has the fields of `Paging` in cli/shared/providerLists/paging.ts. Dots separate nested keys. */
export interface PagingKeys {
  readonly next: readonly string[];
  readonly hasMore?: readonly string[];
  readonly total?: readonly string[];
  readonly previous?: readonly string[];
  readonly number?: readonly string[];
}

/** Describes an API that returns the list for a bearer token. */
export interface ListApi {
  /** Environment variable with the key, the same as for the provider's own client. */
  readonly variable: string;
  /** Scheme and host. */
  readonly origin: string;
  /** Each list has a path, and the key of the response that holds the machines. */
  readonly lists: readonly { readonly path: string; readonly key: string }[];
  /** Query parameter that takes the next page's token or number. */
  readonly pageParameter: string;
  /** Path of a single machine, before its ID; set if the list may lack addresses. */
  readonly detailPath?: string;
}

export interface PriceFormat {
  /** Reads the hourly price of the whole machine from a list's entry. */
  readonly read: (item: unknown) => number;
  /** Set if prices are in the account's currency, which the list does not name. Otherwise they are in dollars. */
  readonly usualCurrency?: string;
  /** Set if the list has today's price, while a machine keeps the price at which it was ordered. */
  readonly isOfNewMachines?: true;
}
