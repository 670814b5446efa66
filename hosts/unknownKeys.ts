/** Reports unknown keys in the inventory, and suggests the key that was probably meant. */

import { isManaged, toHost } from "./checkedInventory";
import { type Path, type Report } from "./finding";
import { type PlainMapping } from "./mapping";
import { skipKindOf } from "./plan/action";
import { HOST_SCHEMA, type HostEntryKey, type HostValues } from "./schema";
import { didYouMean, type FindNear } from "./suggestions";

/**
 * These keys decide whether a host is deployed (see `skipKindOf`), so misspelling one can be an error.
 */
const ACTION_KEYS: ReadonlySet<string> = new Set<HostEntryKey>([
  ...(["status", "p2p_enabled", "role", "ringrift_path", "ssh_host", "p2p_managed"] as const),
]);

/** Maps the names used in Ansible, ssh_config and spreadsheets to our keys. */
const KEY_SYNONYMS: Readonly<Record<string, HostEntryKey>> = {
  ansible_host: "ssh_host",
  ansible_ssh_host: "ssh_host",
  ansible_user: "ssh_user",
  ansible_ssh_user: "ssh_user",
  ansible_port: "ssh_port",
  ansible_ssh_port: "ssh_port",
  ansible_ssh_private_key_file: "ssh_key",
  ansible_private_key_file: "ssh_key",
  hostname: "ssh_host",
  host: "ssh_host",
  address: "ssh_host",
  ip: "ssh_host",
  ip_address: "ssh_host",
  user: "ssh_user",
  username: "ssh_user",
  port: "ssh_port",
  identityfile: "ssh_key",
  identity_file: "ssh_key",
  proxyjump: "ssh_jump",
  proxy_jump: "ssh_jump",
  jump_host: "ssh_jump",
  state: "status",
  enabled: "p2p_enabled",
  managed: "p2p_managed",
  price: "cost_per_hour",
  price_per_hour: "cost_per_hour",
  hourly_cost: "cost_per_hour",
  hourly_price: "cost_per_hour",
};

export function unknownKeyReports(
  body: PlainMapping,
  path: Path,
  known: ReadonlySet<string>,
  findNear: FindNear,
): Report[] {
  // Such a top-level key holds what several hosts share through an anchor.
  const isTemplate = (key: string): boolean => path.length === 0 && key.startsWith("x-");
  return Object.keys(body)
    .filter((key) => !known.has(key) && !isTemplate(key))
    .map((key) => reportOf([...path, key], findNear(key)));
}

/**
 * Reports the unknown keys of one host. A key is an error if correcting it would change what is done with the host.
 * @param values the host's valid values
 */
export function unknownHostKeyReports(
  name: string,
  body: PlainMapping,
  values: HostValues,
  known: ReadonlySet<string>,
  findNear: FindNear,
): Report[] {
  return Object.keys(body)
    .filter((key) => !known.has(key))
    .map((key) => {
      const synonym = Object.hasOwn(KEY_SYNONYMS, key.toLowerCase())
        ? KEY_SYNONYMS[key.toLowerCase()]
        : undefined;
      const intendedKey =
        synonym !== undefined && !Object.hasOwn(values, synonym) ? synonym : findNear(key);
      // An inventory may use `managed` for a purpose of its own.
      const changesAction =
        intendedKey !== undefined &&
        synonym !== "p2p_managed" &&
        changesTreatment(name, values, intendedKey, body[key]);
      return reportOf(["hosts", name, key], intendedKey, changesAction);
    });
}

function reportOf(path: Path, intendedKey: string | undefined, changesAction = false): Report {
  const code = changesAction
    ? "misspelt-action-key"
    : intendedKey === undefined
      ? "unknown-key"
      : "misspelt-key";
  const message = changesAction
    ? "unknown key; what is done with the host depends on it"
    : "unknown key; it is kept and not used";
  return { code, path, atKey: true, message, ...didYouMean(intendedKey) };
}

/** Returns whether the host would be treated differently if the value belonged to the most similar key. */
function changesTreatment(name: string, values: HostValues, key: string, value: unknown): boolean {
  if (!ACTION_KEYS.has(key) || value === null || value === "") return false;
  const result = HOST_SCHEMA[key as HostEntryKey].safeParse(value);
  return (
    result.success &&
    treatmentOf(name, values) !== treatmentOf(name, { ...values, [key]: result.data })
  );
}

function treatmentOf(name: string, values: HostValues): string {
  const host = toHost(name, values);
  if (skipKindOf(host, name) === undefined) return isManaged(host) ? "deployed" : "self-managed";
  return host.status.word === "retired" && isManaged(host) ? "taken down" : "left alone";
}
