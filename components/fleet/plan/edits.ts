/** Finds what the user has edited in the inventory and the settings since the last `up`. Pure. */

import { type Inventory } from "../../../hosts/inventory";
import { isMapping, type PlainMapping } from "../../../hosts/mapping";
import { shortDigest } from "../../host/digest";
import { warningKeys } from "../common/findings";
import { type PlanEntry } from "../common/planTypes";
import { type Outcome } from "../conditions/outcome";
import { type FleetConfig } from "../run/fleetConfig";
import { type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { settingValue } from "../settings/fleetSettings";
import { SECRETS } from "../settings/secrets";
import { type LastInputs } from "../state/inputs";
import { readState } from "../state/read";
import { HIDDEN, shownValue, withoutDigests } from "./hideSecrets";
import { keyChanges } from "./keyChanges";

export interface InputEdit extends PlanEntry {
  /** The edited key of the inventory or of a host's entry, or the setting, such as `p2p:paths`. A whole entry has none. */
  readonly key?: string;
  /** Set if the key holds a variable of the daemon. */
  readonly variable?: string | undefined;
}

/** Stands for the value of an encrypted setting. */
const ENCRYPTED = "(encrypted)";

/** Returns the settings whose edits cannot be seen, such as `p2p:firewall`, because they are or were encrypted. */
export const encryptedSettings = (...inputs: readonly LastInputs[]): string[] =>
  inputs.flatMap(({ settings }) =>
    Object.keys(settings).flatMap((name) => (settings[name] === ENCRYPTED ? `p2p:${name}` : [])),
  );

/** Returns a run's inputs in the form in which the stack stores them. */
export function inputsOf(
  { root, findings }: Inventory,
  { origin, fromVoters }: Pick<FleetConfig, "origin" | "fromVoters">,
): LastInputs {
  // A voters' stack of 0.12.0 does not say which of its settings are encrypted, so any of them may be.
  const ofVoters = fromVoters?.encrypted ?? fromVoters?.settings.names ?? [];
  const isEncrypted = (name: string) => origin.isEncrypted(name) || ofVoters.includes(name);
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
    inventory: masked(root, "", shortDigest) as PlainMapping,
    // A setting's password is nowhere else in the state, and its digest would let a reader test guesses.
    settings: masked({ ...given, source, inventory: undefined }, "", () => HIDDEN) as PlainMapping,
    warnings: warningKeys(findings),
  };
}

/** Returns the inputs that a run leaves for the next. Edits that no host has got stay edits. */
export function inputsAfter(
  { inventory, config }: RunStart,
  outcomes: readonly Pick<Outcome, "kind">[],
  tasks: ReadonlyMap<string, Task>,
): LastInputs {
  const now = inputsOf(inventory, config);
  const { inputs: last } = readState(config.scope.lastOutputs, "inputs");
  const hasArrived = outcomes.some(({ kind }) => ["healthy", "changed", "deferred"].includes(kind));
  const files = [...tasks].map(
    ([name, task]) => [name, renderedOn(task, last?.files?.[name] ?? [])] as const,
  );
  return {
    ...(last && !hasArrived && tasks.size > 0 ? last : now),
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
): readonly string[] {
  if (!facts) return last;
  if (prepare.spec.state === "absent" || activate.spec.state === "absent") return [];
  const files = [...prepare.spec.files, ...activate.spec.release.files].filter(
    (file) => "text" in file && /\.(json|ya?ml|conf)$/.test(file.path),
  );
  const found = files.map(({ path }) => fileMark(facts.files[path]?.digest ?? ""));
  const wanted = files.map(({ digest }) => fileMark(digest));
  return [...new Set([...wanted, ...last.filter((mark) => found.includes(mark))])];
}

/** Matches the login in an address, also a token without a user, and a password with a space or a slash. */
const LOGIN = /https?:\/\/[^/]*@|:\/\/[^/]*:(?!\d+\/).*@/is;

/** Returns a copy that survives JSON, with a mask in place of each value that may be a secret. */
function masked(value: unknown, key: string, mask: (secret: string) => string): unknown {
  if (Array.isArray(value)) return value.map((item) => masked(item, key, mask));
  if (isMapping(value)) {
    // All values below a key such as `credentials` are secrets. The name of a host or a service says nothing.
    const keyOf = (name: string): string =>
      shownValue(key, "text") === HIDDEN ? key : ["hosts", "services"].includes(key) ? "" : name;
    return Object.fromEntries(
      Object.entries(value).flatMap(([name, item]) =>
        item === undefined ? [] : [[name, masked(item, keyOf(name), mask)]],
      ),
    );
  }
  if (value === null) return null;
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return shownValue(key, text) === HIDDEN || LOGIN.test(text) ? mask(text) : text;
}

export function editsBetween(before: LastInputs, after: LastInputs): InputEdit[] {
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
