/**
 * Registers a run's auth keys: single-use keys for joining hosts, and a reusable key for each class of start scripts.
 */

import * as pulumi from "@pulumi/pulumi";
import { keyName, keysOf, type WantedKey } from "../classKeys";
import { type TailnetState } from "../../fleet/state/tailnet";
import { type TailnetSurvey } from "../survey";
import { valueOf } from "../../fleet/resources/commandResult";
import { type JoinKey, type Tailnet, type TailnetKey } from "./tailnet";
import { type PolicyContext } from "./policy";
import { tagOf } from "../../../hosts/plan/fleetId";
import { type FleetPlan } from "../../../hosts/plan/types";

export class TailnetKeys {
  private readonly joins = new Map<string, TailnetKey>();
  private readonly classes = new Map<string, TailnetKey>();
  private wanted: readonly WantedKey[] = [];

  constructor(
    private readonly tailnet: Tailnet,
    private readonly previous: TailnetState,
  ) {}

  /**
   * Registers all keys. It creates one new key first, so that an error that affects all of them is reported once.
   * @param isPossible is false if no key can be created. Existing keys are still kept.
   * @returns false if no key could be created
   */
  async register(
    joins: readonly JoinKey[],
    wanted: readonly WantedKey[],
    isPossible: boolean,
  ): Promise<boolean> {
    this.wanted = wanted;
    for (const key of wanted.filter((one) => isKnown(one, this.previous))) this.addClass(key);
    for (const key of joins.filter(({ isNeeded }) => !isNeeded)) this.addJoin(key);
    const needed = joins.filter(({ isNeeded }) => isNeeded);
    const made = wanted.filter((key) => !isKnown(key, this.previous));
    if (isPossible && (await this.isFirstMade(needed[0], made[0]))) {
      for (const key of needed) this.addJoin(key);
      for (const key of made) this.addClass(key);
      return true;
    }
    // A used key has to stay registered, or the engine would delete it.
    for (const key of needed)
      if (this.previous.joinKeys.includes(key.host)) this.addJoin({ ...key, isNeeded: false });
    return false;
  }

  private async isFirstMade(join?: JoinKey, ofClass?: WantedKey): Promise<boolean> {
    const first = join ? this.addJoin(join) : ofClass && this.addClass(ofClass);
    if (!first || pulumi.runtime.isDryRun()) return true;
    return (await valueOf(first.key)) !== undefined;
  }

  private addJoin(key: JoinKey): TailnetKey {
    const made = this.joins.get(key.host) ?? this.tailnet.joinKey(key);
    this.joins.set(key.host, made);
    return made;
  }

  private addClass(key: WantedKey): TailnetKey {
    const made = this.classes.get(keyName(key)) ?? this.tailnet.classKey(key);
    this.classes.set(keyName(key), made);
    return made;
  }

  /** Returns a host's key; undefined if it has none. */
  ofHost(host: string): pulumi.Output<string> | undefined {
    return this.joins.get(host)?.key;
  }

  /** Returns the hosts whose key is in the state. */
  hosts(): string[] {
    return [...this.joins.keys()].sort();
  }

  /** Returns the registered keys of classes, with their expiry. */
  async made(): Promise<MadeKey[]> {
    const found = this.wanted.map(async (key) => {
      const resource = this.classes.get(keyName(key));
      if (!resource) return [];
      const known = this.previous.classKeys.find((one) => keyName(one) === keyName(key));
      const { expires, id } = await this.outputsOf(resource);
      return [
        { key, resource, expires: expires ?? known?.expires ?? null, id: id ?? known?.id ?? null },
      ];
    });
    return (await Promise.all(found)).flat();
  }

  private async outputsOf({ expiresAt, id }: TailnetKey) {
    if (pulumi.runtime.isDryRun()) return {};
    return { expires: await valueOf(expiresAt), id: await valueOf(id) };
  }
}

/** The key of a class after the run. */
export interface MadeKey {
  readonly key: WantedKey;
  readonly resource: TailnetKey;
  readonly expires: string | null;
  readonly id: string | null;
}

/**
 * Returns the keys of classes that the run registers.
 * @param canBeMade whether a key with these tags can be created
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
  canBeMade: (tags: readonly string[]) => boolean,
): WantedKey[] {
  const gone = "value" in goneKeys ? goneKeys.value : [];
  return Object.entries(settings.classes).flatMap(([name, rest]) => {
    const tags = [tagOf(name, plan.fleetId)];
    const isPossible = canBeMade(tags);
    // A key that is no longer valid stays in the state until it can be replaced.
    const without = isPossible ? gone : [];
    const keys = keysOf(
      [{ class: name, tags, ...rest }],
      previous.classKeys,
      new Date(now),
      without,
    );
    return keys.filter((key) => isPossible || isKnown(key, previous));
  });
}

/** Returns whether the last finished run had this key of a class. */
export function isKnown(key: WantedKey, { classKeys }: TailnetState): boolean {
  return classKeys.some((known) => keyName(known) === keyName(key));
}

/** Returns the tags of the keys that are created now. */
export function tagsToGive(
  joins: readonly JoinKey[],
  classes: readonly WantedKey[],
  previous: TailnetState,
): string[] {
  const made = [
    ...joins.filter(({ isNeeded }) => isNeeded),
    ...classes.filter((key) => !isKnown(key, previous)),
  ];
  return made.flatMap(({ tags }) => tags);
}
