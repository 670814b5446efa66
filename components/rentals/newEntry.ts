/** Creates the inventory entry for a new machine. Pure. */

import { type CheckedInventory, type Host } from "../../hosts/checkedInventory";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";

/** Data of the machine. Other keys are copied if all hosts of the provider have the same value. */
export interface NewMachine {
  /** The provider's ID; empty if unknown. */
  readonly id: string;
  /** SSH addresses, preferred first. */
  readonly endpoints: readonly { readonly host: string; readonly port: number | null }[];
  /** Login name if it is not root. */
  readonly user: string | undefined;
}

/** Lambda's machines do not allow root logins. */
export const LAMBDA_USER = "ubuntu";

/**
 * @param enable deploy it once its host key is recorded
 */
export function newEntry(
  provider: ProviderName,
  { hosts }: Pick<CheckedInventory, "hosts">,
  { id, endpoints: [first], user }: NewMachine,
  enable: boolean,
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
  const login =
    user ?? usual(({ ssh }) => ssh.user) ?? (provider === "lambda" ? LAMBDA_USER : undefined);
  const values = {
    ssh_host: first?.host,
    ssh_port: first?.port && first.port !== 22 ? `${first.port}` : undefined,
    ssh_user: login === "root" ? undefined : login,
    ssh_key: usual(({ ssh }) => ssh.keyPath),
    ...(idKey === null ? {} : { [idKey]: id }),
    ringrift_path: usual(({ ringriftPath }) => ringriftPath),
    venv_activate: usual(({ venvActivate }) => venvActivate),
    status: "ready",
    p2p_enabled: `${enable}`,
  };
  const known = Object.entries(values).filter((one): one is [string, string] => Boolean(one[1]));
  return Object.fromEntries(known);
}
