/** Names the changed settings that no host's specification shows, so that the difference leaves nothing out. Pure. */

import { isDeepStrictEqual } from "node:util";
import { flatten, propertyChanges } from "../../../components/features/declared/properties";
import { type Declaration, type Properties } from "../../../components/features/declared/types";
import { type Change, type PlanEntry } from "../../../components/fleet/common/planTypes";
import { settingValue } from "../../../components/fleet/settings/fleetSettings";
import { SECRETS } from "../../../components/fleet/settings/secrets";
import { type StackSources } from "./sources";

export interface Side {
  readonly sources: StackSources;
  readonly declared: Declaration;
}

/** The hosts' values show all that there is to these settings. */
const SHOWN_BY_HOSTS = ["env", "source", "firewall", "inventory"];

export function settingEntries(before: Side, after: Side): PlanEntry[] {
  const names = new Set([...before.sources.settings.keys(), ...after.sources.settings.keys()]);
  const changes = [...names].sort().flatMap((name) => {
    const valuesOf = ({ sources }: Side) =>
      flatten(settingValue(sources.settings.get(name)), `p2p:${name}`);
    if ((SECRETS as readonly string[]).includes(name))
      return onlyNamed(valuesOf(before), valuesOf(after));
    const meaningOf = ({ declared }: Side): unknown => Reflect.get(declared.settings, name);
    if (SHOWN_BY_HOSTS.includes(name) || isDeepStrictEqual(meaningOf(before), meaningOf(after)))
      return [];
    return propertyChanges(valuesOf(before), valuesOf(after));
  });
  // Nothing says which settings of other programs are secret.
  const others = onlyNamed(
    Object.fromEntries(before.sources.others),
    Object.fromEntries(after.sources.others),
  );
  return [...changes, ...others].map((change) => ({ ...change, section: "settings", hosts: [] }));
}

function onlyNamed(before: Properties, after: Properties): Change[] {
  return Object.keys({ ...before, ...after })
    .filter((name) => !isDeepStrictEqual(before[name], after[name]))
    .map((name) => ({
      name,
      text: name in before ? (name in after ? "changed" : "removed") : "added",
    }));
}
