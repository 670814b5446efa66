/** Creates the inventory entry for a new machine. Pure. */

import { type CheckedInventory, type Host } from "../../../hosts/checkedInventory";
import { type ProviderName, PROVIDERS } from "../../../hosts/providers";

/** Data of the machine. Other keys are copied if all hosts of the provider have the same value. */
export interface NewMachine {
  /** The provider's ID; empty if unknown. */
  readonly id: string;
  /** SSH addresses, preferred first. */
  readonly endpoints: readonly { readonly host: string; readonly port: number | null }[];
  /** Login name if it is not root. */
  readonly user: string | undefined;
}

/** Has the inventory keys that `p2p:selfProvisioning` gives each provider's machines. */
export type ProviderKeys = Partial<
  Record<ProviderName, Readonly<Record<string, unknown>> | null>
> | null;

/** These keys differ from machine to machine, or are decided when it is added. */
const OWN_KEYS = /^(ssh_host|ssh_port|ssh_host_key|provider|status|p2p_enabled|p2p_number)$/;

/**
 * @param enable deploy it once its host key is recorded
 * @param providerKeys come before the other hosts' values, because a machine that has joined by itself runs with them
 */
export function newEntry(
  provider: ProviderName,
  { hosts }: Pick<CheckedInventory, "hosts">,
  { id, endpoints: [first], user }: NewMachine,
  enable: boolean,
  providerKeys?: ProviderKeys,
): Readonly<Record<string, string>> {
  const { idKey } = PROVIDERS[provider];
  const others = [...hosts.values()].filter(
    (host) => host.provider === provider && host.status.kind === "active",
  );
  /** Returns a key's value if all other hosts of the provider have the same. */
  const usual = (valueOf: (host: Host) => string | null | undefined): string | undefined => {
    const values = new Set(others.map(valueOf));
    return values.size === 1 ? ([...values][0] ?? undefined) : undefined;
  };
  const login = user ?? usual(({ ssh }) => ssh.user) ?? PROVIDERS[provider].user;
  const given = Object.entries(providerKeys?.[provider] ?? {})
    .filter(([key, value]) => !OWN_KEYS.test(key) && key !== idKey && typeof value !== "object")
    .map(([key, value]) => [key, String(value)] as const);
  const values = {
    ssh_host: first?.host,
    ssh_port: first?.port && first.port !== 22 ? `${first.port}` : undefined,
    ssh_user: login === "root" ? undefined : login,
    ssh_key: usual(({ ssh }) => ssh.keyPath),
    ...(idKey === null ? {} : { [idKey]: id }),
    ringrift_path: usual(({ ringriftPath }) => ringriftPath),
    venv_activate: usual(({ venvActivate }) => venvActivate),
    ...Object.fromEntries(given),
    status: "ready",
    p2p_enabled: `${enable}`,
  };
  const known = Object.entries(values).filter((one): one is [string, string] => Boolean(one[1]));
  return Object.fromEntries(known);
}
