/** Decides how to update the inventory for a provider's machines. Pure. */

import { isIP } from "node:net";
import { newEntry, type ProviderKeys } from "../../components/features/rentals/newEntry";
import { type CheckedInventory, type Host } from "../../hosts/checkedInventory";
import { PRICE_KEY } from "../../hosts/price";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { type Instance } from "../../hosts/providers/instance";
import { gpuValues } from "../shared/providerLists/gpus";
import { currencyOfList, priceValues } from "../shared/providerLists/prices";
import { type InstanceList } from "../shared/providerLists/readList";
import { matchInstances } from "./matchInstances";
import { hasOtherPublicHost, isAt, movedTo, usesPublicAddress } from "./movedTo";
import { type HostEntry } from "./newHosts";
import { coversHost, scopeValues, withAccountLabels } from "./scope";
import { markHost, type MarkedStatus, type StatusValues, unmarkHost } from "./statusMark";

export interface EntryUpdate {
  readonly host: string;
  /** Explanation for the user. */
  readonly reason: string;
  /** New values by key, in order; null removes a key. */
  readonly values: Readonly<Record<string, string | null>>;
}

export interface InstanceDecision {
  readonly changes: readonly EntryUpdate[];
  /** New hosts by name. */
  readonly added: ReadonlyMap<string, HostEntry>;
  /** Hosts whose machine is not in the list, and that stay unchanged. */
  readonly unlisted: readonly string[];
  /** Running machines whose address the list lacks: hosts that were not compared, and those that were not added. */
  readonly withoutAddress: readonly string[];
  /** Other remarks, each a sentence about a host. */
  readonly remarks: readonly string[];
}

export interface DecisionOptions {
  /** The date, such as `2026-11-30`. */
  readonly today: string;
  /**
   * Says what to do with hosts whose machine is not listed. By default they are marked if the list contains other hosts
   * of the file, and covers their account, region or project. Nothing is marked if the list has gaps.
   */
  readonly unlisted: "mark" | "keep" | undefined;
  /** Whether new hosts are enabled. */
  readonly enable: boolean;
  /** The currency of a list that does not name that of its prices. */
  readonly currency?: string | undefined;
  /** The host that `p2p:standby` names. */
  readonly standby?: string | null | undefined;
  readonly providerKeys?: ProviderKeys;
}

const STANDBY_HAS_GPU =
  "has a GPU, which is not written because the standby must not train; set training_enabled: false for it";

export function decideInstances(
  provider: ProviderName,
  fleet: CheckedInventory,
  given: InstanceList,
  options: DecisionOptions,
): InstanceDecision {
  const { title, idKey } = PROVIDERS[provider];
  const list = withScopes(provider, fleet, given);
  const { matched, missing, unknown, unclaimed } = matchInstances(provider, fleet, list.instances);
  const currency = currencyOfList(provider, [...matched.keys()], options.currency);
  const sync = { ...options, provider, currency };
  const updates = [...matched].map(([host, instance]) => updateHost(host, instance, sync));
  const gone = missing.filter((host) => isGone(host, list, matched.size > 0, sync));
  const running = unclaimed.filter(({ state }) => state === "up");
  const added = running.filter(hasAddress).map((instance) => newHost(instance, fleet, sync));
  const notAdded = running.filter((one) => !hasAddress(one)).map((one) => nameOf(one, provider));
  const notCompared = [...matched].flatMap(([host, instance]) =>
    instance.state === "up" && !hasAddress(instance) && needsAddress(host) ? [host.name] : [],
  );
  const changes = [
    ...updates.map(({ change }) => change),
    ...gone.map((host) => markGone(host, sync)),
  ];
  const addId = idKey ? `; add ${idKey} to its entry` : "";
  return {
    changes: changes.filter(({ values }) => Object.keys(values).length > 0),
    added: new Map(added),
    unlisted: missing
      .filter((host) => isInUse(host) && !gone.includes(host))
      .map(({ name }) => name),
    withoutAddress: [...notCompared, ...notAdded],
    remarks: [
      ...unknown.map(({ name }) => `${name}: no machine of the list has its address${addId}`),
      ...updates.flatMap(({ remarks }) => remarks),
      ...notCompared.map((name) => `${name}: runs, but the list has no SSH address to compare`),
      ...notAdded.map(
        (name) => `${name}: runs at ${title}, but is not added: the list has no SSH address`,
      ),
    ],
  };
}

function withScopes(
  provider: ProviderName,
  fleet: CheckedInventory,
  list: InstanceList,
): InstanceList {
  if (PROVIDERS[provider].list.scope !== "account") return list;
  const { matched } = matchInstances(provider, fleet, list.instances);
  return { ...list, instances: withAccountLabels(list.instances, matched) };
}

interface Sync extends Omit<DecisionOptions, "currency"> {
  readonly provider: ProviderName;
  readonly currency: ReturnType<typeof currencyOfList>;
}

/** Brings a host's entry in line with its machine in the list. */
function updateHost(
  host: Host,
  instance: Instance,
  { provider, currency, today, standby }: Sync,
): { change: EntryUpdate; remarks: string[] } {
  const { title, idKey } = PROVIDERS[provider];
  const isNamed = idKey === null || host.instanceIds[idKey] !== undefined;
  const id = isNamed ? {} : { [idKey]: instance.id };
  const { reason, values } = judge(host, instance, (status) =>
    markHost(host, status, title, today),
  );
  const price = priceValues(provider, instance, currency, host.price);
  const scope = scopeValues(instance, host.providerScope);
  const listed = host.hasGpuKey ? {} : gpuValues(instance);
  // With the key it would count as a trainer, which cannot be the standby.
  const isSpared = "gpu" in listed && host.name === standby && host.trainingEnabled !== false;
  const gpu = isSpared ? {} : listed;
  const hasValues = Object.keys(values).length > 0;
  const reasons = [
    ...(hasValues ? [reason] : []),
    ...("p2p_key_generation" in values ? ["it gets a new certificate"] : []),
    ...(hasValues || isNamed ? [] : [`it is ${title}'s ${instance.id}`]),
    ...Object.values(scope).map((value) => `it is in ${value}`),
    ...(PRICE_KEY in price ? [`its hourly price is ${price[PRICE_KEY]}`] : []),
    ...Object.values(gpu).map((value) => `its GPU is ${value}`),
  ];
  const all = { ...values, ...id, ...scope, ...price, ...gpu };
  return {
    change: { host: host.name, reason: reasons.join(", "), values: all },
    remarks: [
      ...(isSpared ? [`${host.name}: ${STANDBY_HAS_GPU}`] : []),
      ...remarksOn(host, instance, title),
    ],
  };
}

/** Returns whether a host that the list lacks counts as terminated. */
function isGone(host: Host, list: InstanceList, hasOurs: boolean, sync: Sync): boolean {
  if (!list.isComplete) return false;
  if (sync.unlisted !== undefined) return sync.unlisted === "mark";
  return hasOurs && coversHost(list.instances, host);
}

function markGone(host: Host, { provider, today }: Sync): EntryUpdate {
  const { title } = PROVIDERS[provider];
  const values = { ...markHost(host, "terminated", title, today) };
  return { host: host.name, reason: `${title} does not list it any more`, values };
}

function newHost(
  instance: Instance,
  fleet: CheckedInventory,
  { provider, currency, enable, providerKeys }: Sync,
): [name: string, entry: HostEntry] {
  const entry = {
    ...newEntry(provider, fleet, instance, enable, providerKeys),
    ...scopeValues(instance),
    ...priceValues(provider, instance, currency),
    ...gpuValues(instance),
  };
  return [nameOf(instance, provider), entry];
}

/** Returns the name that such a machine uses when it joins by itself. */
function nameOf({ id, name }: Instance, provider: ProviderName): string {
  return `${provider}-${(PROVIDERS[provider].idKey === null && name) || id}`;
}

const isInUse = ({ status }: Host): boolean => status.kind === "active";
const hasAddress = ({ endpoints }: Instance): boolean => endpoints.length > 0;
/** Returns whether a host depends on its listed address. A DNS name or a gateway may lead to a machine without one. */
const needsAddress = (host: Host): boolean =>
  isInUse(host) && usesPublicAddress(host) && isIP(host.ssh.host) !== 0;

function judge(
  host: Host,
  instance: Instance,
  mark: (status: MarkedStatus) => StatusValues,
): Pick<EntryUpdate, "reason" | "values"> {
  const { state, word } = instance;
  if (state === "stopped") return { reason: `it is ${word}`, values: { ...mark("stopped") } };
  if (state === "gone") return { reason: `it is ${word}`, values: { ...mark("terminated") } };
  // With the status `stopped`, it would count as free.
  if (state === "paused") return { reason: `it is ${word}`, values: { ...unmarkHost(host) } };
  if (state !== "up") return { reason: "", values: {} };
  const moved = movedTo(host, instance);
  const back = unmarkHost(host);
  const reasons = [
    ...("status" in back ? ["it runs again"] : []),
    ...(moved ? ["its SSH address has moved"] : []),
  ];
  return { reason: reasons.join(", ") || "it runs", values: { ...moved, ...back } };
}

function remarksOn(host: Host, instance: Instance, title: string): string[] {
  const { name, status, publicPort } = host;
  const { state, word, endpoints } = instance;
  if (state === undefined) return [`${name}: ${title} reports the unknown state "${word}"`];
  if (state === "lost" && isInUse(host))
    return [`${name}: ${title} has no contact with it (${word})`];
  if (state === "paused") return [`${name}: is ${word} at ${title}, which still bills its GPU`];
  if (state !== "up") return [];
  const isPaid = ["retired", "terminated", "destroyed", "archived"].includes(status.word);
  const isBack = "status" in unmarkHost(host);
  return [
    ...(isPaid && !isBack ? [`${name}: is ${status.word} in the file, but still runs`] : []),
    ...(isInUse(host) && hasOtherPublicHost(host, instance)
      ? [`${name}: its p2p_public_host is not the address that ${title} lists`]
      : []),
    ...(publicPort !== undefined && !endpoints.some((one) => isAt(host, one))
      ? [`${name}: its p2p_public_port may have moved, too`]
      : []),
  ];
}
