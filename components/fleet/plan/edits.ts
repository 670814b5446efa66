/** Finds what the user has edited in the inventory and the settings since the last `up`. Pure. */

import { type Inventory } from "../../../hosts/inventory";
import { isMapping, type PlainMapping } from "../../../hosts/mapping";
import { sourcesIn } from "../../../hosts/plan/firewall";
import { type FleetPlan } from "../../../hosts/plan/types";
import { HIDDEN, replaceSecrets } from "../../../hosts/secrets";
import { shortDigest } from "../../host/digest";
import { type FirewallSpec } from "../../host/spec";
import { warningKeys } from "../common/findings";
import { type PlanEntry } from "../common/planTypes";
import { type Outcome } from "../conditions/outcome";
import { type FleetConfig } from "../run/fleetConfig";
import { type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { settingValue } from "../settings/fleetSettings";
import { SECRETS } from "../settings/secrets";
import { ENCRYPTED, type LastInputs } from "../state/inputs";
import { readState } from "../state/read";
import { withoutDigests } from "./hideSecrets";
import { keyChanges } from "./keyChanges";

export interface InputEdit extends PlanEntry {
  /** The edited key of the inventory or of a host's entry, or the setting, such as `p2p:paths`. A whole entry has none. */
  readonly key?: string;
  /** Set if the key holds a variable of the daemon. */
  readonly variable?: string | undefined;
}

/** Returns the settings whose edits cannot be seen, such as `p2p:firewall`, because they are or were encrypted. */
export const encryptedSettings = (...inputs: readonly LastInputs[]): string[] =>
  inputs.flatMap(({ settings }) =>
    Object.keys(settings).flatMap((name) => (settings[name] === ENCRYPTED ? `p2p:${name}` : [])),
  );

/** Returns whether a setting is encrypted, in this stack or in the one with the voters. */
export function isEncryptedIn(
  { origin, fromVoters }: Pick<FleetConfig, "origin" | "fromVoters">,
  name: string,
): boolean {
  // A voters' stack of 0.12.0 does not say which of its settings are encrypted, so any of them may be.
  const ofVoters = fromVoters?.encrypted ?? fromVoters?.settings.names ?? [];
  return origin.isEncrypted(name) || ofVoters.includes(name);
}

/** Returns a run's inputs in the form in which the stack stores them. */
export function inputsOf(
  { root, findings }: Inventory,
  { origin, fromVoters }: Pick<FleetConfig, "origin" | "fromVoters">,
): LastInputs {
  const isEncrypted = (name: string) => isEncryptedIn({ origin, fromVoters }, name);
  const settings = [fromVoters?.settings, origin].flatMap((source) =>
    (source?.names ?? [])
      .filter((name) => !(SECRETS as readonly string[]).includes(name))
      .map((name) => [name, isEncrypted(name) ? ENCRYPTED : settingValue(source?.get(name))]),
  );
  // The plan has the commit from the hosts, and the inventory's name says nothing about the fleet.
  const given = Object.fromEntries(settings) as PlainMapping;
  const source = isMapping(given["source"])
    ? { ...given["source"], commit: undefined }
    : given["source"];
  return {
    inventory: masked(root),
    settings: masked({ ...given, source, inventory: undefined }),
    warnings: warningKeys(findings),
  };
}

/** Returns the inputs that a run leaves for the next. Edits that no host has got stay edits. */
export function inputsAfter(
  { inventory, config, plan }: RunStart,
  outcomes: readonly Pick<Outcome, "kind">[],
  tasks: ReadonlyMap<string, Task>,
): LastInputs {
  const now = inputsOf(inventory, config);
  const { inputs: last } = readState(config.scope.lastOutputs, "inputs");
  const hasArrived = outcomes.some(({ kind }) => ["healthy", "changed", "deferred"].includes(kind));
  const files = [...tasks].map(
    ([name, task]) => [name, renderedOn(task, last?.files?.[name] ?? [], plan)] as const,
  );
  return {
    ...(last && !hasArrived && tasks.size > 0 ? restated(last, now) : now),
    warnings: now.warnings,
    files: Object.fromEntries(files),
  };
}

export const fileMark = (digest: string): string => digest.slice(0, 8);

/**
 * Returns the marks of the settings files that runs have rendered for a host. The agent remembers only what it has made
 * staged files from. A release that has to wait leaves the former files in place, so their marks stay.
 */
function renderedOn(
  { prepare, activate, facts }: Task,
  last: readonly string[],
  plan: FleetPlan,
): readonly string[] {
  if (!facts) return last;
  if (prepare.spec.state === "absent" || activate.spec.state === "absent") return [];
  const files = [...prepare.spec.files, ...activate.spec.release.files].filter(
    (file) => "text" in file && /\.(json|ya?ml|conf)$/.test(file.path),
  );
  const found = files.map(({ path }) => fileMark(facts.files[path]?.digest ?? ""));
  const wanted = files.map(({ digest }) => fileMark(digest));
  const { firewall } = prepare.spec;
  if (firewall) wanted.push(firewallMark(shortDigest(firewall), firewall, plan));
  found.push(fileMark(facts.firewall?.digest ?? ""));
  return [...new Set([...wanted, ...last.filter((mark) => found.includes(fileMark(mark)))])];
}

/**
 * Returns the mark of the rules with this digest, followed by that of all that `rules` say besides the fleet's own
 * addresses. If a host's present rules and the wanted ones give a stored mark, only those addresses differ.
 */
export function firewallMark(digest: string, rules: FirewallSpec, plan: FleetPlan): string {
  const ofFleet = new Set([...sourcesIn(plan).values()].flat());
  const others = <T extends Pick<FirewallSpec, "ipv4" | "ipv6">>(one: T): T => ({
    ...one,
    ipv4: one.ipv4.filter((address) => !ofFleet.has(address)),
    ipv6: one.ipv6.filter((address) => !ofFleet.has(address)),
  });
  const rest = { ...others(rules), reserved: rules.reserved?.map(others) };
  return fileMark(digest) + fileMark(shortDigest(rest));
}

/** Returns a copy that survives JSON, with the placeholder for each secret. */
const masked = (value: unknown): PlainMapping => asTexts(replaceSecrets(value)) as PlainMapping;

function asTexts(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(asTexts);
  if (!isMapping(value))
    return value === null || typeof value === "string" ? value : JSON.stringify(value);
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  return Object.fromEntries(entries.map(([name, item]) => [name, asTexts(item)]));
}

/**
 * Returns stored inputs as this version would have stored them. Versions before 0.14.0 have kept some secrets in clear,
 * and a digest in place of the others and of public keys.
 */
function restated(last: LastInputs, now: LastInputs): LastInputs {
  const restate = (old: unknown, current: unknown): unknown => {
    const below = (item: unknown, key: string | number) =>
      restate(item, (Object(current) as PlainMapping)[key]);
    if (Array.isArray(old)) return old.map(below);
    if (isMapping(old))
      return Object.fromEntries(Object.entries(old).map(([key, item]) => [key, below(item, key)]));
    if (typeof old !== "string" || old === current || !/^[0-9a-f]{16}$/.test(old)) return old;
    return typeof current === "string" && old === shortDigest(current) ? current : HIDDEN;
  };
  const inventory = masked(restate(last.inventory, now.inventory));
  return { ...last, inventory, settings: masked(last.settings) };
}

export function editsBetween(stored: LastInputs, after: LastInputs): InputEdit[] {
  const before = restated(stored, after);
  const { hosts: oldHosts, ...oldRest } = before.inventory;
  const { hosts: newHosts, ...newRest } = after.inventory;
  const [old, now] = [Object(oldHosts) as PlainMapping, Object(newHosts) as PlainMapping];
  const ofHost = (host: string): InputEdit[] => {
    const place = { section: "inventory", hosts: [host] } as const;
    if (!Object.hasOwn(old, host)) return [{ ...place, text: "its entry is added" }];
    if (!Object.hasOwn(now, host)) return [{ ...place, text: "its entry is removed" }];
    return editsIn(Object(old[host]) as PlainMapping, Object(now[host]) as PlainMapping, place);
  };
  const encrypted = encryptedSettings(before, after);
  return [
    ...editsIn(oldRest, newRest, { section: "inventory", hosts: [] }),
    ...Object.keys({ ...old, ...now }).flatMap(ofHost),
    ...editsIn(before.settings, after.settings, { section: "settings", hosts: [] }, "p2p:").filter(
      ({ key = "" }) => !encrypted.includes(key),
    ),
  ];
}

function editsIn(
  before: PlainMapping,
  after: PlainMapping,
  place: Pick<PlanEntry, "section" | "hosts">,
  prefix = "",
): InputEdit[] {
  return Object.keys({ ...before, ...after }).flatMap((own) => {
    const key = prefix + own;
    return keyChanges(before[own], after[own], key).map(({ name = key, text }) => ({
      ...place,
      key,
      name,
      text: withoutDigests(text),
      isEdit: true as const,
      variable: key === "p2p:env" || key === "p2p_env" ? name.slice(key.length + 1) : undefined,
    }));
  });
}
