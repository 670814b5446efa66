/**
 * Cloudflare's provider fails to delete an object that is gone already. So this matches the Cloudflare resources in
 * Pulumi's state to the account's objects, and chooses each resource's name. Pure.
 * Example: somebody deletes g1's DNS record. The new one is registered as `g1-record-2`, and the old entry is
 * forgotten.
 * Rules: components/features/tunnels/README.md#changes-at-cloudflare
 */

import { pathInFleet } from "../../fleet/common/placement";
import { nameInUrn } from "../../fleet/common/record";
import { ENTRY_KEY, nodeKey, nodeOfKey } from "../../fleet/state/tunnels";

export interface StateEntry {
  readonly urn: string;
  /** Type token without the parents' types. */
  readonly type: string;
  /** Logical name, without the fleet's prefix. */
  readonly name: string;
  /** The object's ID; undefined if it cannot be told from the other outputs. */
  readonly id: string | undefined;
  readonly outputs: Readonly<Record<string, unknown>>;
}

export const TYPES = {
  tunnel: "cloudflare:index/zeroTrustTunnelCloudflared:ZeroTrustTunnelCloudflared",
  record: "cloudflare:index/dnsRecord:DnsRecord",
  application: "cloudflare:index/zeroTrustAccessApplication:ZeroTrustAccessApplication",
  policy: "cloudflare:index/zeroTrustAccessPolicy:ZeroTrustAccessPolicy",
  serviceToken: "cloudflare:index/zeroTrustAccessServiceToken:ZeroTrustAccessServiceToken",
} as const;
export type Kind = keyof typeof TYPES;

/** Returns the type and the name of the component that has a tunnel's resources. */
export function componentOf(key: string): { type: string; name: string } {
  const type = `p2p:components:${key === ENTRY_KEY ? "EntryTunnel" : "NodeTunnel"}`;
  return { type, name: nodeOfKey(key) ?? ENTRY_KEY };
}

/** IDs of the account's objects of each kind; null if they were not listed. */
export type Existing = Readonly<
  Record<Kind, readonly { readonly id: string; readonly name: string }[] | null>
> & {
  /** The IDs of the records in former zones. They serve no tunnel now, but the engine still has to delete them. */
  readonly inFormerZones?: readonly string[] | undefined;
};

/** Prefix of entries that leave the state without a call to the provider; see `forget`. */
const FORGOTTEN = "forgotten ";

/** Returns the name that an entry gets after a run has found its object deleted. */
export function forgottenName({ name, id = "" }: StateEntry): string {
  return `${FORGOTTEN}${name} ${id}`.trim();
}

export interface StateEntries {
  /** Entries with an object. */
  readonly known: readonly StateEntry[];
  /** Entries whose object an earlier run found deleted. */
  readonly forgotten: readonly StateEntry[];
}

/**
 * Picks Cloudflare's resources from the state.
 * @param resources maps each URN to its type and outputs
 * @param prefix is the fleet's prefix, which is removed from the names
 */
export function readEntries(
  resources: Readonly<Record<string, { type: string; outputs?: Record<string, unknown> }>>,
  prefix = "",
): StateEntries {
  const all = Object.entries(resources).flatMap(([urn, { type, outputs = {} }]): StateEntry[] => {
    if (!Object.values<string>(TYPES).includes(type)) return [];
    const name = nameInUrn(urn).slice(prefix.length);
    const id = typeof outputs["id"] === "string" ? outputs["id"] : undefined;
    return [{ urn, type, name, id, outputs }];
  });
  const isForgotten = ({ name }: StateEntry): boolean => name.startsWith(FORGOTTEN);
  return {
    known: all.filter((entry) => !isForgotten(entry)),
    forgotten: all.filter(isForgotten),
  };
}

/** Returns the IDs of the zones in which these entries have records. */
export function zonesOf(entries: readonly StateEntry[]): string[] {
  const ids = entries.map(({ type, outputs }) => type === TYPES.record && outputs["zoneId"]);
  return [...new Set(ids.filter((id) => typeof id === "string"))];
}

/** How a resource is registered. */
export interface Registration {
  readonly name: string;
  /** ID of its object; null if there is none yet. */
  readonly id: string | null;
  /** False if the state has no entry with this name, so that an existing object has to be imported. */
  readonly isInState: boolean;
}

/** Identifies a resource by its name and its component. */
export interface ResourceKey {
  readonly kind: Kind;
  /** Type of the component. */
  readonly parent: string;
  readonly base: string;
}

/** Compares the state's entries with the account's objects. */
export class KnownObjects {
  constructor(
    private readonly entries: readonly StateEntry[],
    private readonly existing: Existing,
  ) {}

  /**
   * Returns how a resource is registered. It keeps its name as long as its object exists. The provider fails to delete
   * an object that is already deleted, so a new object gets a name with the next free number.
   * @param requiredId required ID of the object, such as that of an adopted one
   */
  registration(resourceKey: ResourceKey, requiredId: string | null = null): Registration {
    const candidates = this.entriesOf(resourceKey);
    for (const entry of candidates) {
      const object = this.objectOf(entry);
      if (object === undefined || (requiredId !== null && object?.id !== requiredId)) continue;
      return { name: entry.name, id: object?.id ?? null, isInState: true };
    }
    const names = new Set(candidates.map(({ name }) => name));
    let name = resourceKey.base;
    for (let number = 2; names.has(name); number++) name = `${resourceKey.base}-${number}`;
    return { name, id: requiredId, isInState: false };
  }

  /** Returns the ID of the last run's object, even if it is deleted; undefined if the state has none. */
  previousId(resourceKey: ResourceKey): string | undefined {
    const entry = this.entriesOf(resourceKey).at(-1);
    return entry && (entry.id ?? this.objectOf(entry)?.id ?? entry.urn);
  }

  /** Returns an output of the object in the state. */
  output(resourceKey: ResourceKey, key: string): unknown {
    const { name } = this.registration(resourceKey);
    return this.entriesOf(resourceKey).find((entry) => entry.name === name)?.outputs[key];
  }

  /** Returns whether the state has this object of the account. */
  has(kind: Kind, id: string): boolean {
    return this.entries.some(
      (entry) => entry.type === TYPES[kind] && this.objectOf(entry)?.id === id,
    );
  }

  /** Returns the IDs of the state's objects. */
  ids(): string[] {
    return this.entries.flatMap((entry) => entry.id ?? this.objectOf(entry)?.id ?? []);
  }

  /** Returns the keys of the state's tunnels. */
  tunnelKeys(): string[] {
    return this.entries
      .filter(({ type }) => type === TYPES.tunnel)
      .map(({ urn, name }) =>
        pathInFleet(urn).startsWith("p2p:components:EntryTunnel$")
          ? ENTRY_KEY
          : nodeKey(name.replace(/-tunnel(-\d+)?$/, "")),
      );
  }

  /** Returns the tunnels and records of the nodes that another stack has now. */
  passedOn(isPassedOn: (node: string) => boolean): StateEntry[] {
    return this.entries.filter(({ urn, type, name }) => {
      if (!pathInFleet(urn).startsWith("p2p:components:NodeTunnel$")) return false;
      if (type !== TYPES.tunnel && type !== TYPES.record) return false;
      const [, node] = /^(.+)-(?:tunnel|record)(?:-\d+)?$/.exec(name) ?? [];
      return node !== undefined && isPassedOn(node);
    });
  }

  /** Returns the entries whose objects were deleted at Cloudflare. */
  gone(): StateEntry[] {
    const { inFormerZones = [] } = this.existing;
    return this.entries.filter(
      (entry) => this.objectOf(entry) === undefined && !inFormerZones.includes(entry.id ?? ""),
    );
  }

  private entriesOf({ kind, parent, base }: ResourceKey): StateEntry[] {
    // The names come first, because this runs for every host, and taking all URNs apart is slow.
    return this.entries.filter(
      ({ urn, name }) =>
        name.startsWith(base) &&
        /^(-\d+)?$/.test(name.slice(base.length)) &&
        pathInFleet(urn).startsWith(`${parent}$${TYPES[kind]}::`),
    );
  }

  /** Returns an entry's object in the account: undefined if it was deleted, null if that is unknown. */
  private objectOf(entry: StateEntry): { readonly id: string } | undefined | null {
    const kind = (Object.keys(TYPES) as Kind[]).find((one) => TYPES[one] === entry.type);
    const objects = kind === undefined ? null : this.existing[kind];
    if (objects === null) return entry.id === undefined ? null : { id: entry.id };
    return objects.find(({ id, name }) =>
      entry.id === undefined ? name === entry.outputs["name"] : id === entry.id,
    );
  }
}
