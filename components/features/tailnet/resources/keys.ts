/**
 * Registers a run's auth keys: single-use keys for joining hosts, and a reusable key for each key class. A key
 * class is an entry of `p2p:tailnet.classes`; machines that join by a start script use its key.
 */

import * as pulumi from "@pulumi/pulumi";
import { tagOf } from "../../../../hosts/plan/fleetId";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { valueOf } from "../../../fleet/resources/engineRecord";
import { type TailnetState } from "../../../fleet/state/tailnet";
import { keyName, keysOf, type WantedKey } from "../classKeys";
import { type PolicyContext } from "../run/policy";
import { type TailnetSurvey } from "../survey";
import { type JoinKey, type Tailnet, type TailnetKey } from "./tailnet";

export class TailnetKeys {
  private readonly joinKeys = new Map<string, TailnetKey>();
  private readonly classKeys = new Map<string, TailnetKey>();
  private wantedClassKeys: readonly WantedKey[] = [];

  constructor(
    private readonly tailnet: Tailnet,
    private readonly previous: TailnetState,
  ) {}

  /**
   * Registers all keys. It creates one new key first, so that an error that affects all of them is reported once.
   * @param canCreateKeys is false if no key can be created. Existing keys are still kept.
   * @returns false if no key could be created
   */
  async register(
    joinKeys: readonly JoinKey[],
    wantedClassKeys: readonly WantedKey[],
    canCreateKeys: boolean,
  ): Promise<boolean> {
    this.wantedClassKeys = wantedClassKeys;
    for (const key of wantedClassKeys.filter((one) => isKnown(one, this.previous)))
      this.registerClassKey(key);
    for (const key of joinKeys.filter(({ isNeeded }) => !isNeeded)) this.registerJoinKey(key);
    const newJoinKeys = joinKeys.filter(({ isNeeded }) => isNeeded);
    const newClassKeys = wantedClassKeys.filter((key) => !isKnown(key, this.previous));
    if (canCreateKeys && (await this.tryCreateFirstKey(newJoinKeys[0], newClassKeys[0]))) {
      for (const key of newJoinKeys) this.registerJoinKey(key);
      for (const key of newClassKeys) this.registerClassKey(key);
      return true;
    }
    // No new key can be made, so these hosts wait. Their used keys have to stay registered, or the engine would delete
    // them. `isNeeded: false` keeps such a key unchanged, and so prevents another attempt to create one.
    for (const key of newJoinKeys)
      if (this.previous.joinKeys.includes(key.host))
        this.registerJoinKey({ ...key, isNeeded: false });
    return false;
  }

  /** Registers the join key, or else the class key. In `up` it waits, and returns false if the creation fails. */
  private async tryCreateFirstKey(join?: JoinKey, classKey?: WantedKey): Promise<boolean> {
    const first = join ? this.registerJoinKey(join) : classKey && this.registerClassKey(classKey);
    if (!first || pulumi.runtime.isDryRun()) return true;
    return (await valueOf(first.key)) !== undefined;
  }

  private registerJoinKey(key: JoinKey): TailnetKey {
    const resource = this.joinKeys.get(key.host) ?? this.tailnet.joinKey(key);
    this.joinKeys.set(key.host, resource);
    return resource;
  }

  private registerClassKey(key: WantedKey): TailnetKey {
    const resource = this.classKeys.get(keyName(key)) ?? this.tailnet.classKey(key);
    this.classKeys.set(keyName(key), resource);
    return resource;
  }

  /** Returns a host's key; undefined if it has none. */
  ofHost(host: string): pulumi.Output<string> | undefined {
    return this.joinKeys.get(host)?.key;
  }

  /** Returns the hosts whose key is in the state. */
  hosts(): string[] {
    return [...this.joinKeys.keys()].sort();
  }

  /** Returns the class keys that this run has registered, with their expiry. */
  async registeredClassKeys(): Promise<MadeKey[]> {
    const lookups = this.wantedClassKeys.map(async (key) => {
      const resource = this.classKeys.get(keyName(key));
      if (!resource) return [];
      const previousKey = this.previous.classKeys.find((one) => keyName(one) === keyName(key));
      const { expires, id } = await this.outputsOf(resource);
      return [
        {
          key,
          resource,
          expires: expires ?? previousKey?.expires ?? null,
          id: id ?? previousKey?.id ?? null,
        },
      ];
    });
    return (await Promise.all(lookups)).flat();
  }

  private async outputsOf({ expiresAt, id }: TailnetKey) {
    if (pulumi.runtime.isDryRun()) return {};
    return { expires: await valueOf(expiresAt), id: await valueOf(id) };
  }
}

/** A registered class key. Its ID and expiry are null while they are unknown. */
export interface MadeKey {
  readonly key: WantedKey;
  readonly resource: TailnetKey;
  readonly expires: string | null;
  readonly id: string | null;
}

/**
 * Returns the class keys that the run registers.
 * @param canCreateKey whether a key with these tags can be created
 * @param areRevoked is true if the previous keys go, even if they cannot be replaced
 */
export function wantedKeys(
  {
    settings,
    plan,
    previous,
    now,
  }: Pick<PolicyContext, "settings" | "previous"> & {
    now: string;
    plan: Pick<FleetPlan, "fleetId">;
  },
  { goneKeys }: Pick<TailnetSurvey, "goneKeys">,
  canCreateKey: (tags: readonly string[]) => boolean,
  areRevoked = false,
): WantedKey[] {
  const invalidIds = "value" in goneKeys ? goneKeys.value : [];
  return Object.entries(settings.classes).flatMap(([name, classSettings]) => {
    const tags = [tagOf(name, plan.fleetId)];
    const isCreatable = canCreateKey(tags);
    // A key that is no longer valid stays in the state until it can be replaced.
    const idsToReplace = isCreatable ? invalidIds : [];
    const keys = keysOf(
      [{ class: name, tags, ...classSettings }],
      previous.classKeys,
      new Date(now),
      idsToReplace,
      areRevoked,
    );
    return keys.filter((key) => isCreatable || isKnown(key, previous));
  });
}

/** Returns whether the last finished run had this class key. */
export function isKnown(key: WantedKey, { classKeys }: TailnetState): boolean {
  return classKeys.some((previousKey) => keyName(previousKey) === keyName(key));
}

/** Returns the tags of the keys that are created now. */
export function tagsToGive(
  joinKeys: readonly JoinKey[],
  classKeys: readonly WantedKey[],
  previous: TailnetState,
): string[] {
  const newKeys = [
    ...joinKeys.filter(({ isNeeded }) => isNeeded),
    ...classKeys.filter((key) => !isKnown(key, previous)),
  ];
  return newKeys.flatMap(({ tags }) => tags);
}
