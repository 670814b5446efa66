/**
 * A misspelt key, an invalid value and a name that matches no host are only warnings, because a file may always have had
 * them. This finds those that have replaced what the last `up` applied, and so would take it from running hosts. Pure.
 * Example: `p2p_port: 8780` becomes `p2p_prot: 8780`. The host is held, instead of restarting on the default port.
 */

import { type Finding, formatPath, type Path } from "../../../hosts/finding";
import { isMapping, type PlainMapping } from "../../../hosts/mapping";
import { hasFolder, selfManagedHosts } from "../../../hosts/plan/selfManaged";
import { PRICE_KEY } from "../../../hosts/price";
import { SCOPE_KEY } from "../../../hosts/providers";
import { HOST_SCHEMA } from "../../../hosts/schema";
import { findNearIn } from "../../../hosts/suggestions";
import { findingLine, warningKeys } from "../common/findings";
import { splitPatterns, uselessPatterns } from "../common/limit";
import { condition } from "../conditions/catalogue";
import { hold } from "../conditions/hold";
import { fixAsReasonSays } from "../conditions/step";
import { wasDeployed } from "../run/dropped";
import { holdTask } from "../run/holdTask";
import { type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { namedStandby } from "../settings/features/standby";
import { ENCRYPTED, type LastInputs } from "../state/inputs";
import { readState } from "../state/read";

const KEY_MISTYPED = condition({
  code: "key-mistyped",
  light: "policy",
  scope: "host",
  prevails: true,
  text: "A key that the host has had is now misspelt or invalid, or a new host has an unknown `p2p_managed`.",
  remedy: "correct the line, or delete it",
  step: fixAsReasonSays,
});

/** A host gets nothing from the other keys. */
const HOST_KEYS = Object.keys(HOST_SCHEMA).filter(
  (key) => !["note", PRICE_KEY, SCOPE_KEY].includes(key),
);

type Known = Pick<RunStart, "config" | "inventory" | "plan" | "previous">;

const lastInputsOf = ({ config }: Pick<Known, "config">): LastInputs | undefined =>
  config.state === "present" ? readState(config.scope.lastOutputs, "inputs").inputs : undefined;

const valueAt = (root: unknown, path: Path): unknown =>
  path.reduce((value, key) => (isMapping(value) ? value[key] : undefined), root);

function mappingAt(root: unknown, path: Path): PlainMapping {
  const value = valueAt(root, path);
  return isMapping(value) ? value : {};
}

/** Returns the new warnings by which the mapping at this path loses one of these keys. */
function typosIn(path: Path, keys: readonly string[], last: LastInputs, { inventory }: Known) {
  const [before, now] = [mappingAt(last.inventory, path), mappingAt(inventory.root, path)];
  const had = keys.filter((key) => (before[key] ?? "") !== "");
  const findLost = findNearIn(had.filter((key) => !(key in now)));
  const misspelt = Object.keys(now).filter((key) => !(key in before) && findLost(key));
  const isAbout = (finding: Finding, key: string): boolean =>
    `${finding.path}.`.startsWith(`${formatPath([...path, key])}.`);
  return inventory.findings.filter((finding) =>
    finding.code === "misspelt-key"
      ? misspelt.some((key) => isAbout(finding, key))
      : finding.code === "value-ignored" &&
        had.some((key) => isAbout(finding, key)) &&
        !warningKeys([finding]).some((key) => last.warnings.includes(key)),
  );
}

/** Returns the typing errors in the entries of running hosts, by host. */
export function typosOfHosts(known: Known): Map<string, Finding[]> {
  const last = lastInputsOf(known);
  if (!last) return new Map();
  const running = [...known.plan.hosts.values()].filter(
    ({ name, action }) => action === "deploy" && wasDeployed(known.previous.hosts[name]),
  );
  return new Map(
    running
      .map(({ name }) => [name, typosIn(["hosts", name], HOST_KEYS, last, known)] as const)
      .filter(([, typos]) => typos.length > 0),
  );
}

/**
 * Returns the warning about a word such as `never` in `p2p_managed`, if the host has never been installed. It has
 * nothing to lose, so it is only held, and the run stays complete for the others.
 */
function unknownManagement({ name, facts }: Task, known: Known): Finding[] {
  const isInstalled = wasDeployed(known.previous.hosts[name]) || facts?.release.current;
  if (isInstalled || known.config.state === "absent" || hasFolder(known.plan.hosts.get(name)))
    return [];
  const key = formatPath(["hosts", name, "p2p_managed"]);
  return known.inventory.findings.filter(
    ({ code, path }) => code === "value-ignored" && path === key,
  );
}

export function holdForTypos(task: Task, start: RunStart): Task {
  return [...(start.typos?.get(task.name) ?? []), ...unknownManagement(task, start)].reduce(
    (held, typo) => holdTask(held, hold(KEY_MISTYPED, findingLine(typo))),
    task,
  );
}

/** Returns the inputs to store. A held host keeps its last entry, so that the next run finds its typing errors again. */
export function withoutTypos(inputs: LastInputs, start: RunStart): LastInputs {
  const { typos } = start;
  if (!typos?.size) return inputs;
  const before = mappingAt(lastInputsOf(start)?.inventory, ["hosts"]);
  const kept = Object.fromEntries([...typos.keys()].map((name) => [name, before[name]]));
  const hosts = { ...mappingAt(inputs.inventory, ["hosts"]), ...kept };
  const unapplied = warningKeys([...typos.values()].flat());
  return {
    ...inputs,
    inventory: { ...inputs.inventory, hosts },
    warnings: inputs.warnings.filter((key) => !unapplied.includes(key)),
  };
}

/**
 * Returns a sentence for each typing error that no hold can contain: it concerns the whole fleet, or a self-managed
 * node, whose folder anybody may install.
 * @param settings this run's, as the stack would store them
 * @param ofHosts the result of `typosOfHosts`
 */
export function typosOfFleet(
  known: Known,
  settings: PlainMapping,
  ofHosts: ReadonlyMap<string, readonly Finding[]>,
): string[] {
  const last = lastInputsOf(known);
  if (!last) return [];
  const ofInventory = [
    ...typosIn([], ["p2p_discovery"], last, known),
    ...typosIn(["p2p_discovery"], ["methods"], last, known),
    ...selfManagedHosts(known.plan).flatMap(({ name }) => ofHosts.get(name) ?? []),
  ];
  const names = [...known.plan.hosts.keys()];
  const before = hostPatternsIn(last.settings);
  const ofSettings = [...hostPatternsIn(settings)].flatMap(([setting, patterns]) => {
    const had = before.get(setting) ?? [];
    const matchesNone = (pattern: string): boolean =>
      uselessPatterns([pattern], [...names, "leader", "all"]).length > 0;
    const lost = had.filter((one) => !patterns.includes(one) && !matchesNone(one));
    const stray = patterns.filter((one) => !had.includes(one) && matchesNone(one));
    if (lost.length === 0) return [];
    return stray.map(
      (one) =>
        `p2p:${setting}: ${JSON.stringify(one)} matches no host, and has replaced ${lost.join(", ")}; correct it, or delete it`,
    );
  });
  return [...ofInventory.map((one) => findingLine(one)), ...ofSettings];
}

/** Returns the names and patterns of hosts by setting. A host that a setting no longer names loses something by that. */
function hostPatternsIn(settings: PlainMapping): Map<string, string[]> {
  const below = (...path: string[]): Path[] =>
    Object.keys(mappingAt(settings, path)).map((name) => [...path, name]);
  const paths = [
    ...below("services").map((path) => [...path, "hosts"]),
    ...below("shard", "stacks"),
  ];
  const patternsOf = (value: unknown): string[] =>
    [value]
      .flat()
      .flatMap((text) =>
        typeof text === "string" && text !== ENCRYPTED ? splitPatterns(text) : [],
      );
  return new Map([
    ...paths.map((path) => [path.join("."), patternsOf(valueAt(settings, path))] as const),
    [
      "standby",
      patternsOf(valueAt(settings, ["standby", "host"]) ?? namedStandby(settings["standby"])),
    ],
    ["firewall.hosts", Object.keys(mappingAt(settings, ["firewall", "hosts"]))],
  ]);
}
